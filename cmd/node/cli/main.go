// Package cli is the command line: it runs a node, and inspects and operates a fleet.
//
// Data goes to stdout and messages to stderr, so that output can be piped; the
// exit codes are in package exitcode and never change their meaning. What cannot be seen
// is written as unknown, never left out. All of the program is behind Run,
// which uses nothing of the process but the streams it is given, the
// environment and the files that are named.
//
// Start reading at root.go. Each noun has a file NOUN_cmd.go, and package graph says how to add a query and its verb.
package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Main runs the program and exits. stamped is the version that the build set, if any.
func Main(stamped string) {
	version = stamped
	subprocess.KeepIfAsked() // this process may be the keeper of a runner's program
	witness.RunIfAsked(context.Background())
	os.Exit(mainCode())
}

func mainCode() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// The first signal asks; a second one, with the handler gone, ends the
	// process, unless the command at work has asked for signals of its own.
	defer context.AfterFunc(ctx, stop)()
	// Caught, a closed pipe is an error of the write, which ends a follow quietly
	// and leaves a node running when the reader of its log goes away. Ignored, it
	// would be ignored in every child as well.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	return Run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
}
