// Benchtable runs the `go test -bench` command in its arguments, and prints one table with the worst figure of each row.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/faultline-dev/faultline/internal/tests/speed"
)

func main() {
	log := flag.String("log", "bench.log", "file for the whole output, with the figures of each variant")
	flag.Parse()
	if err := run(context.Background(), *log, flag.Args()); err != nil {
		fmt.Fprintf(os.Stderr, "benchtable: %v; the whole output is in %s\n", err, *log)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(ctx context.Context, logPath string, command []string) error {
	if len(command) == 0 {
		return errors.New("expected a command such as: go test -v -bench Sorting")
	}
	log, err := os.Create(logPath)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = os.Stderr
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	rows, err := collect(io.TeeReader(output, log), os.Stderr)
	_, _ = io.Copy(log, output) // after an error, the command must still be able to write
	return errors.Join(err, cmd.Wait(), writeTable(os.Stdout, rows))
}

// collect returns the worst figure of each row. As progress, it prints the name of each benchmark and of each failure.
func collect(output io.Reader, progress io.Writer) (rows []speed.Figure, _ error) {
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		line := lines.Text()
		begins := strings.HasPrefix(line, "Benchmark") && !strings.ContainsAny(line, "/ \t")
		if begins || strings.HasPrefix(line, "--- FAIL") || strings.HasPrefix(line, "--- SKIP") {
			fmt.Fprintln(progress, line)
		}
		_, text, found := strings.Cut(line, speed.Marker)
		if !found {
			continue
		}
		var f speed.Figure
		if err := json.Unmarshal([]byte(text), &f); err != nil {
			return rows, fmt.Errorf("%q: %w", line, err)
		}
		i := slices.IndexFunc(rows, func(row speed.Figure) bool { return row.Row == f.Row && row.Unit == f.Unit })
		if i < 0 {
			rows = append(rows, f)
		} else if f.Margin() < rows[i].Margin() {
			rows[i] = f
		}
	}
	return rows, lines.Err()
}

func writeTable(w io.Writer, rows []speed.Figure) error {
	if len(rows) == 0 {
		return errors.New("no benchmark has reported a figure")
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nwhat\tunit\tlimit\tmeasured\tmargin")
	for _, f := range rows {
		relation := "≤"
		if f.Minimum {
			relation = "≥"
		}
		margin := fmt.Sprintf("%.0f %%", 100*f.Margin())
		if f.Margin() < 0 {
			margin = "MISSED"
		}
		fmt.Fprintf(table, "%s\t%s\t%s %g\t%s\t%s\n", f.Row, f.Unit, relation, f.Limit, rounded(f.Measured), margin)
	}
	return table.Flush()
}

// rounded formats a number with three digits, or more if it would otherwise need an exponent.
func rounded(x float64) string {
	if x >= 100 {
		return fmt.Sprintf("%.0f", x)
	}
	return fmt.Sprintf("%.3g", x)
}
