package main

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

// A machine is a network namespace with one program. One goroutine at a time starts and strikes it.
type machine struct {
	*port
	id        string
	dir       string // where the program runs, and its log is
	namespace int    // a process that is in it
	command   []string
	process   *launcher.Process
}

func (m *machine) start(ctx context.Context) error {
	log, err := os.OpenFile(filepath.Join(m.dir, m.id+".log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close() // the process has its own
	cmd := nodes.Command(ctx, "nsenter", append([]string{"-t", strconv.Itoa(m.namespace), "-n", "--"}, m.command...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = m.dir, log, log
	m.process, err = launcher.Start(cmd)
	return err
}

func (m *machine) kill() {
	if m.process != nil {
		m.process.Kill()
	}
}

// A fault is a way to lose a machine.
type fault string

const (
	kill   fault = "kill"   // its kernel closes the connections
	freeze fault = "freeze" // its kernel still takes packets
	cut    fault = "cut"    // it runs on, and packets from and to the other machines vanish
)

var faults = []fault{kill, freeze, cut}

// suffer begins a fault, and returns what ends it.
func (m *machine) suffer(ctx context.Context, f fault) (heal func() error, err error) {
	switch f {
	case kill:
		m.kill()
		return func() error { return m.start(ctx) }, nil
	case freeze:
		return func() error { return m.process.Signal(syscall.SIGCONT) }, m.process.Signal(syscall.SIGSTOP)
	default:
		m.cut.Store(true)
		return func() error { m.cut.Store(false); return nil }, nil
	}
}
