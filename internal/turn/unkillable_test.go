package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

// family reports itself, a child and a detached grandchild, all deaf to SIGTERM. Then it answers, and runs its argument.
const family = `trap '' TERM
read -r turn
sleep 1000 >&- &
echo '{"type":"call","id":"1","tool":"report","args":['$$,$!,$(setsid env -i sleep 1000 >&- & echo $!)']}'
read -r result
echo '{"type":"done"}'
eval "$1"`

// unkillable runs a family that the node may not end. As the Calls of the run, it holds the reported processes by
// pidfds, so that it never signals another process with the same id.
type unkillable struct {
	runnertest.Calls
	t   *testing.T
	fds []int
}

func (u *unkillable) exec(started *subprocess.Started, last string) program.Exec {
	u.t.Setenv(runnertest.Protected, "1")
	mark := subprocess.Mark{DataDir: fmt.Sprint("data-", os.Getpid()), Incarnation: "node-0:0123abcd", Started: started}

	return program.Exec{Program: []string{"sh", "-c", family, "sh", last}, Timeout: time.Minute, Mark: mark}
}

func (u *unkillable) Call(_ context.Context, _, _ string, args json.RawMessage) (json.RawMessage, error) {
	var pids []int
	if err := json.Unmarshal(args, &pids); err != nil {
		u.t.Error(err)
	}

	for _, pid := range pids {
		fd, err := unix.PidfdOpen(pid, 0)
		if err != nil {
			u.t.Errorf("process %d was reported and is not there: %v", pid, err)
			continue
		}
		u.fds = append(u.fds, fd)
		u.t.Cleanup(func() { // a test that fails leaves nothing running
			_ = unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0)
			unix.Close(fd)
		})
	}

	return json.RawMessage(`"noted"`), nil
}

// kill ends the family as root does, and waits for that.
func (u *unkillable) kill() {
	u.t.Helper()
	for _, fd := range u.fds {
		_ = unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0) // the program may have exited
		fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
		n, err := unix.Poll(fds, 10_000)
		for errors.Is(err, unix.EINTR) {
			n, err = unix.Poll(fds, 10_000)
		}
		if err != nil || n != 1 {
			u.t.Fatalf("a process does not end: %v", err)
		}
	}
}

// No turn runs beside what an earlier one left, neither the next on this inbox nor one
// after a new claim; and the seat is not let go of (H6, H7).
func TestH6NoTurnBesideTheUnkillable(t *testing.T) {
	f := twinMail(t)
	a, started := &agent{}, &subprocess.Started{}
	u := &unkillable{t: t}
	e := u.exec(started, "exit")
	a.set(func(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
		if reply, err := e.Run(t.Context(), req, u); !errors.Is(err, subprocess.ErrAlive) || reply.JSON == nil {
			t.Errorf("got %s, %v; want an answer and ErrAlive", reply.JSON, err)
		}
		return runner.Reply{JSON: []byte(`{}`)}, nil
	})
	s := f.boot("dev", a)
	s.started = started
	s.reads(s.mail)
	s.hold()
	s.attach()
	s.admit(nil)
	f.send("dev", "", "e1")
	f.until("the seat is to be given back", func() bool { return s.swaps() >= 1 })
	f.send("dev", "", "e2")
	s.admit(nil) // a renewal, which opens an inbox that had deferred
	f.until("the seat is to be given back still", func() bool { return s.swaps() >= 2 })
	if got := a.turns(); !slices.Equal(got, []string{"e1"}) {
		t.Errorf("ran %q beside what the first turn left", got)
	}
	pauses := &turn.Pauses{Inboxes: s.inboxes}
	pauses.Told(events.Recorded{Seq: 1, Event: events.SeatPaused{Handle: "dev"}}, false)
	if found, err := pauses.Found(t.Context(), "dev", s.tenure.Epoch, 1); err != nil || found.State != turn.FoundEnding {
		t.Errorf("a person who pauses the seat is told %+v, %v", found, err)
	}
	if err := s.inboxes.Down(t.Context(), "dev", component.Voluntary); !errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("the seat was let go of: %v", err)
	}
	if err := s.inboxes.Up(t.Context(), s.held()); !errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("the seat was taken again: %v", err)
	}
	u.kill()
	s.detach(false)
}

// TestH6UnkillableKeptProgram: while it lives, its seat is not released and starts no other program.
func TestH6UnkillableKeptProgram(t *testing.T) {
	started, err := subprocess.OpenStarted(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	reusing := make(chan error)
	go func() { reusing <- started.ReuseKeepers(t.Context()) }()
	t.Cleanup(func() { <-reusing })

	u := &unkillable{t: t}
	k := program.KeptExec{
		Exec: u.exec(started, "exec sleep 1000"), KeepAlive: time.Hour, Programs: &program.Programs{},
		Current: func() bool { return true },
	}
	s := twinMail(t).boot("dev", &agent{})
	s.started = started
	s.programs = k.Programs
	s.reads(s.mail)
	s.hold()
	s.attach()

	req := runnertest.Request()
	req.Seat = "dev"
	if _, err := k.Run(t.Context(), req, u); err != nil {
		t.Fatal(err)
	}
	if err := s.inboxes.Down(t.Context(), "dev", component.Voluntary); !errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("the seat was released: %v", err)
	}
	if reply, err := k.Run(t.Context(), req, u); !errors.Is(err, subprocess.ErrAlive) || reply.JSON != nil {
		t.Errorf("a turn ran beside it: %s, %v", reply.JSON, err)
	}
	u.kill()
	s.detach(false)
}
