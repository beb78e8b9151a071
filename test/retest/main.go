// Retest runs go test for the build's scripts. In CI, it runs each failed test once more, alone.
//
//	go run ./test/retest -short ./...
//
// The arguments are those of go test, and each package must begin with "./". Results never come from Go's test cache.
//
// Tests are repeated only if RETEST_LOG names a file. Each repeated test is appended to that file with its first
// failure, and tools/stages prints the file when CI ends. The function plan decides what may be repeated.
//
// A busy machine can let a pulse or a lease lapse, and so fail a test for no fault of the code. But a data race or a
// violation that the audit reports is real however rarely it shows, and is never repeated. gotestsum cannot exempt a
// test by its output.
//
// A harmless race within a library is suppressed by its function's name instead. Stages have no deadlines, and a slow
// machine skips no check, because a green run must mean the same everywhere.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	if err := run(context.Background(), os.Stdout, os.Getenv("RETEST_LOG"), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "retest:", err)
		os.Exit(1)
	}
}

// run returns nil if every test passed, in its first run or its second.
func run(ctx context.Context, out io.Writer, log string, args []string) error {
	output, err := goTest(ctx, out, args)
	if err == nil {
		return nil
	}

	// A go test that was killed has left packages untested.
	exit, ok := errors.AsType[*exec.ExitError](err)
	finished := ok && exit.ExitCode() == 1
	if !finished {
		return err
	}

	repeats, err := plan(parse(output), log != "")
	if err != nil {
		return fmt.Errorf("failed, and not repeated: %w", err)
	}

	var errs []error
	for _, r := range repeats {
		fmt.Fprintf(out, "retest: running %s once more\n", r)

		verdict := "passed the second time"
		if output, err := goTest(ctx, out, r.args(args)); err != nil || !r.passed(output) {
			verdict = "did NOT pass the second time"
			errs = append(errs, fmt.Errorf("%s did not pass the second time", r))
		}

		if log != "" {
			errs = append(errs, record(log, r, verdict))
		}
	}

	return errors.Join(errs...)
}

// goTest runs go test, and returns the output that it has also written to out.
func goTest(ctx context.Context, out io.Writer, args []string) (string, error) {
	var output bytes.Buffer

	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"test", "-count=1"}, args)...)
	cmd.Stdout = io.MultiWriter(out, &output)
	cmd.Stderr = cmd.Stdout
	err := cmd.Run()

	return output.String(), err
}

// record appends a repeat to the log. It writes once, since stages that run side by side share the file.
func record(log string, r repeat, verdict string) error {
	file, err := os.OpenFile(log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	_, err = fmt.Fprintf(file, "%s %s. Its first failure:\n    %s\n", r, verdict, strings.Join(r.failure, "\n    "))

	return errors.Join(err, file.Close())
}
