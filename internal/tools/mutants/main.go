// Command mutants measures whether the tests notice small changes of the code that decides verdicts. `make mutants`
// runs it from the repository's root, with the folders of some packages as its arguments.
//
// Gremlins lists the mutants, but this command runs their tests. Gremlins would count a mutant that does not compile as
// killed, and would never try the condition of a case in a switch, because Go records no coverage for it.
//
// A mutant that hangs counts as killed, and one in code that no test runs survives. left-out.txt names the files
// without mutants, and says why.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
)

// goalPercent leaves room for mutants that behave like the original, such as <= for < between two times.
const goalPercent = 90

func main() {
	gremlins := flag.String("gremlins", "gremlins", "the path of Gremlins")
	only := flag.String("only", "", "a regular expression that selects mutants by file:line:column")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	var err error
	for _, folder := range flag.Args() {
		err = errors.Join(err, measure(ctx, *gremlins, folder, *only))
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

// measure prints the surviving mutants of a package, and fails if there are too many.
func measure(ctx context.Context, gremlins, folder, only string) error {
	scratch, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch) //nolint:errcheck // only temporary files would remain
	all, err := list(ctx, gremlins, folder, only, scratch)
	if err != nil {
		return err
	}
	t, err := newTester(ctx, folder, scratch)
	if err != nil {
		return err
	}
	counts := map[outcome]int{}
	for _, m := range all {
		result, err := t.try(ctx, m)
		if err != nil {
			return err
		}
		counts[result]++
		if result == survived || result == hung {
			fmt.Fprintf(os.Stdout, "%v %s\n", m, result)
		}
	}
	failed := counts[killed] + counts[hung]
	total := failed + counts[survived]
	fmt.Fprintf(os.Stdout, "%s: %d of %d mutants fail; %d others do not compile\n", folder, failed, total, counts[broken])
	if 100*failed < goalPercent*total {
		return fmt.Errorf("%s: fewer than %d %% of the mutants fail; add tests for the survivors", folder, goalPercent)
	}
	return nil
}
