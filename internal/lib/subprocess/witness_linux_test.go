//go:build !tenure_portable

package subprocess_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestReportsProveAnEnd(t *testing.T) {
	begin := func(run uint64) []byte { return subprocess.NewMessage('B', run) }
	end := func(run uint64) []byte { return subprocess.NewMessage('E', run) }
	for name, c := range map[string]struct {
		reports [][]byte
		want    bool
	}{
		"no program":                {nil, true},
		"all have ended":            {[][]byte{begin(1), begin(2), end(2), end(1)}, true},
		"one is missing":            {[][]byte{begin(1), begin(2), end(2)}, false},
		"another is reported twice": {[][]byte{begin(1), begin(2), end(2), end(2)}, false},
		"half a report":             {[][]byte{begin(1)[:4]}, false},
		"no report":                 {[][]byte{subprocess.NewMessage('?', 1)}, false},
	} {
		if got := subprocess.AllEnded(bytes.NewReader(slices.Concat(c.reports...))); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// witnessed is a witness that TestMain plays, with the programs of its node.
type witnessed struct {
	*subprocess.Witness
	t    *testing.T
	mark subprocess.Mark
}

func startWitness(t *testing.T) witnessed {
	t.Helper()
	started := &subprocess.Started{}
	w, err := started.StartWitness()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Dismiss)
	if _, err := io.ReadFull(w.Conn, make([]byte, len("up\n"))); err != nil {
		t.Fatal(err)
	}

	return witnessed{w, t, subprocess.Mark{DataDir: fmt.Sprint("witness", os.Getpid()), Incarnation: "test", Started: started}}
}

// detaching leaves a process that has another session, no environment and no parent. That one says which descriptors it has.
const detaching = `(setsid env -i sh -c 'ls -m /proc/self/fd; exec sleep 600' &); exec sleep 600`

// start runs a program until it has left such a process, and returns what that has said.
func (w witnessed) start(p subprocess.Program) (c *subprocess.Child, descriptors string) {
	w.t.Helper()
	p.Command = []string{"sh", "-c", detaching}
	p.Mark = w.mark
	p.Of = "seat"
	c, err := p.Start()
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = c.End(w.t.Context(), subprocess.Farewell{}) })

	return c, string(<-c.Lines)
}

// said waits for the witness's end, and returns its verdict, if any.
func (w witnessed) said() string {
	text, _ := io.ReadAll(w.Conn) // a killed witness may reset the connection
	return strings.TrimSpace(string(text))
}

// processesBelow returns the processes below a keeper, also those in other namespaces.
func processesBelow(t *testing.T, pid int) (all []*os.Process) {
	t.Helper()
	lists, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	if err != nil || len(lists) == 0 {
		t.Skip("this kernel lists no children")
	}
	for _, list := range lists {
		text, _ := os.ReadFile(list) // a thread may end
		for child := range strings.FieldsSeq(string(text)) {
			var number int
			_, _ = fmt.Sscan(child, &number)
			if p, err := os.FindProcess(number); err == nil {
				all = append(append(all, p), processesBelow(t, number)...)
			}
		}
	}

	return all
}

// provesTheEnd: when the witness speaks, the program and what it has detached are gone. Neither had a pipe of the witness.
func provesTheEnd(t *testing.T, p subprocess.Program) {
	t.Helper()
	w := startWitness(t)
	c, descriptors := w.start(p)
	if descriptors != "0, 1, 2, 3" { // ls reads the folder through the fourth
		t.Errorf("the program has the descriptors %q", descriptors)
	}
	below := processesBelow(t, c.Keeper().Pid)

	w.Abandon(c)
	if got := w.said(); got != "true" {
		t.Errorf("the witness says %q", got)
	}
	for _, p := range below {
		if p.Signal(syscall.Signal(0)) == nil {
			t.Errorf("process %d has outlived the proof", p.Pid)
		}
	}
	if len(below) < 2 {
		t.Errorf("the keeper had %d processes below it", len(below))
	}
}

func TestWitnessProvesTheEndOfPrograms(t *testing.T) {
	t.Run("not isolated", func(t *testing.T) { provesTheEnd(t, subprocess.Program{}) })
	t.Run("with a network", func(t *testing.T) {
		if err := subprocess.CanIsolateNetwork(); err != nil {
			t.Skip(err)
		}
		network := &subprocess.Network{Serve: func(<-chan struct{}, []net.Listener) {}, Listen: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:1080")}}
		provesTheEnd(t, subprocess.Program{Confined: &subprocess.Confinement{}, Network: network})
	})
	eachMechanism(t, func(t *testing.T, _ int, user *subprocess.User) {
		provesTheEnd(t, subprocess.Program{Dir: "/", User: user, Confined: &subprocess.Confinement{}})
	})
}

// TestKilledKeeperLeavesNoProof: what its program has detached lives on. A node that learns of it ends its witness.
func TestKilledKeeperLeavesNoProof(t *testing.T) {
	for nodeLives, want := range map[bool]string{false: "false", true: ""} {
		w := startWitness(t)
		c, _ := w.start(subprocess.Program{})
		below := processesBelow(t, c.Keeper().Pid)
		if !nodeLives {
			w.Abandon()
		}
		if err := c.Keeper().Kill(); err != nil {
			t.Fatal(err)
		}

		if got := w.said(); got != want {
			t.Errorf("the node lives: %t; the witness says %q, want %q", nodeLives, got, want)
		}
		for _, p := range below {
			_ = p.Kill() // it may have ended
		}
	}
}

// TestEarlierProgramsLeaveNoDoubt: one has ended, one could not start, and one was first given to a keeper that had died while idle.
func TestEarlierProgramsLeaveNoDoubt(t *testing.T) {
	w := startWitness(t)
	w.mark.Started.OpenPool()
	broken := filepath.Join(t.TempDir(), "broken")
	if err := os.WriteFile(broken, []byte("no program"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"true", broken, "true"} {
		c, err := subprocess.Program{Command: []string{command}, Mark: w.mark, Of: "seat"}.Start()
		if err != nil {
			t.Fatal(err)
		}
		<-c.Gone
		if err := c.End(t.Context(), subprocess.Farewell{Polite: true}); err != nil {
			t.Fatal(err)
		}
		if command == broken && w.mark.Started.KillIdleKeepers() != 1 {
			t.Error("no keeper was idle")
		}
	}

	w.Abandon()
	if got := w.said(); got != "true" {
		t.Errorf("the witness says %q", got)
	}
}

// TestWitnessOutlastsTheSignalsOfAStop: systemd sends them to the rest of a unit, unless its KillMode is process.
func TestWitnessOutlastsTheSignalsOfAStop(t *testing.T) {
	w := startWitness(t)
	for _, signal := range []os.Signal{syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT} {
		if err := w.Process().Signal(signal); err != nil {
			t.Fatal(err)
		}
	}

	w.Abandon()
	if got := w.said(); got != "true" {
		t.Errorf("the witness says %q", got)
	}
}

// TestSuspendedWitnessIsKilled: it holds up no start, and once it has missed one, it must never speak.
func TestSuspendedWitnessIsKilled(t *testing.T) {
	w := startWitness(t)
	if err := w.Process().Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for range 200_000 { // more than a pipe of 1 MiB holds
		w.Announce()
	}
	_ = w.Process().Signal(syscall.SIGCONT) // it may be gone

	w.Abandon()
	if got := w.said(); got != "" {
		t.Errorf("the witness says %q", got)
	}
}

func TestProgramsRunWhenTheWitnessHasDied(t *testing.T) {
	w := startWitness(t)
	if err := w.Process().Kill(); err != nil {
		t.Fatal(err)
	}
	<-w.Gone

	c, descriptors := w.start(subprocess.Program{})
	if err := c.End(t.Context(), subprocess.Farewell{}); err != nil || descriptors == "" || !c.Clean() {
		t.Errorf("the program said %q, and ended with %v", descriptors, err)
	}
}
