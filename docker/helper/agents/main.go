// Command agents has the subcommands of faultline that inject faults beside a container.
package main

import "github.com/faultline-dev/faultline/docker/helper/program"

func main() { program.Main(program.Agents) }
