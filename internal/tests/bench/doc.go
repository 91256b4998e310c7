// Package bench contains benchmarks that fail if faultline is slower or needs more memory than its limits allow.
// They compare the checkers with Porcupine, encoding/json and sorting. docs/design/speed.md has their figures.
//
// FAULTLINE_LONG=1 adds the largest histories and gives Porcupine more time. FAULTLINE_CPU_TIME=1
// measures CPU time instead of elapsed time, for machines that do other work as well.
package bench
