package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

func init() { behaviours["multiplexed"] = multiplexed }

// multiplexed runs each turn on a goroutine. The id of its mail says what the turn does after its call of "begin".
// It replies with its process id.
func multiplexed(p player, _ []string) {
	var out sync.Mutex
	inputs := map[string]chan string{}
	for text, ok := p.line(); ok; text, ok = p.line() {
		var l struct {
			Type, Run string
			Events    []struct{ ID string }
		}
		json.Unmarshal([]byte(text), &l)
		if l.Type != "turn" {
			fmt.Fprintln(os.Stderr, text)
			if in := inputs[l.Run]; in != nil {
				in <- text
			}
			continue
		}
		in := make(chan string, 4096)
		inputs[l.Run] = in
		go multiplexedTurn(l.Events[0].ID, in, func(fields string) {
			out.Lock()
			defer out.Unlock()
			fmt.Fprintln(os.Stdout, strings.NewReplacer("{RUN", `{"run":"`+l.Run+`"`, ",RUN", `,"run":"`+l.Run+`"`).Replace(fields))
		})
	}
}

func multiplexedTurn(mail string, in <-chan string, write func(string)) {
	call := func(tool string) {
		write(fmt.Sprintf(`{RUN,"type":"call","id":"1","tool":%q,"args":%d}`, tool, os.Getpid()))
	}
	call("begin")
	result := <-in
	switch how, _, _ := strings.Cut(mail, " "); {
	case how == "deaf":
		return
	case strings.Contains(result, `"cancel"`):
		call("late")
		for !strings.Contains(<-in, "this turn is over") {
		}
		write(`{RUN,"type":"failed","why":"cancelled"}`)
		return
	case how == "crash":
		os.Exit(3)
	case how == "write":
		write(inflate(strings.TrimPrefix(mail, "write ")))
		<-in
		write(`{RUN,"type":"failed"}`)
		return
	case how == "afterwards":
		write(`{RUN,"type":"done"}`)
		call("late")
		return
	}
	write(fmt.Sprintf(`{RUN,"type":"done","reply":{"pid":%d,"result":%s}}`, os.Getpid(), result))
}

func multiplexRunner(t *testing.T) *program.KeptExec {
	t.Helper()
	k := keptRunner(t, "")
	e, _ := execOf(t, "multiplexed")
	k.Program, k.Multiplex, k.Concurrency, k.CancelGrace = e.Program, true, 1000, time.Minute
	return k
}

// heldTurn is a turn whose first call waits until it is released.
type heldTurn struct {
	runnertest.Calls
	t       *testing.T
	mail    string
	begun   chan json.RawMessage
	release func()
	goOn    chan struct{}
	stop    context.CancelCauseFunc
	over    chan struct{}
	reply   runner.Reply
	err     error
}

func (h *heldTurn) Call(ctx context.Context, _, tool string, args json.RawMessage) (json.RawMessage, error) {
	if tool == "late" {
		h.t.Error("a call was made after its turn was over")
		return nil, nil
	}
	h.begun <- args
	select {
	case <-h.goOn:
	case <-ctx.Done():
	}
	return json.Marshal(h.mail)
}

// holdTurn starts a turn on that mail.
func holdTurn(t *testing.T, r runner.Runner, seat, mail string) *heldTurn {
	ctx, stop := context.WithCancelCause(t.Context())
	h := &heldTurn{t: t, mail: mail, begun: make(chan json.RawMessage, 1), goOn: make(chan struct{}), stop: stop, over: make(chan struct{})}
	h.release = sync.OnceFunc(func() { close(h.goOn) })
	req := runnertest.Request()
	req.Seat, req.Events[0].ID = seat, mail
	_, req.Baggage.Scope, _ = strings.Cut(mail, " for ")
	go func() {
		defer close(h.over)
		h.reply, h.err = r.Run(ctx, req, h)
	}()
	t.Cleanup(func() { <-h.over })
	return h
}

// args waits for the turn's first call, and returns its arguments.
func (h *heldTurn) args(into any) {
	h.t.Helper()
	select {
	case args := <-h.begun:
		if err := json.Unmarshal(args, into); err != nil {
			h.t.Fatal(err)
		}
		h.begun <- args
	case <-h.over:
		h.t.Fatalf("turn %q ended before its first call: %v", h.mail, h.err)
	}
}

func (h *heldTurn) pid() (pid int) {
	h.t.Helper()
	h.args(&pid)
	return pid
}

func (h *heldTurn) end() error {
	h.release()
	<-h.over
	return h.err
}

func (h *heldTurn) succeeds() {
	h.t.Helper()
	if err := h.end(); err != nil {
		h.t.Errorf("turn %q: %v", h.mail, err)
	}
}

func isRefunded(err error) bool { return errors.As(err, new(*runner.WaitError)) }

// TestMultiplexRunsAllTurnsInOneProcess: all are in a call at once, with the same call id, and each gets its own result.
func TestMultiplexRunsAllTurnsInOneProcess(t *testing.T) {
	k := multiplexRunner(t)
	var turns []*heldTurn
	for i := range 1000 {
		turns = append(turns, holdTurn(t, scopedByMail{k}, "writer", fmt.Sprint("mail ", i)))
	}
	for _, h := range turns {
		if h.pid() != turns[0].pid() {
			t.Fatal("there is a second process")
		}
	}
	for i := len(turns) - 1; i >= 0; i-- {
		h := turns[i]
		if h.succeeds(); !strings.Contains(string(h.reply.JSON), `"value":"`+h.mail+`"`) {
			t.Fatalf("%s got %s", h.mail, h.reply.JSON)
		}
	}
}

func TestMultiplexedCrashQuotesNoOtherScope(t *testing.T) {
	k := multiplexRunner(t)
	holdTurn(t, k, "writer", "secret for ada").succeeds()
	if err := holdTurn(t, k, "writer", "crash for bo").end(); err == nil || strings.Contains(err.Error(), "ada") || !strings.Contains(err.Error(), "seat logs") {
		t.Errorf("the error is %v", err)
	}
}

// TestMultiplexEndsOneTurn: whatever ends a turn, its neighbour and the program go on.
func TestMultiplexEndsOneTurn(t *testing.T) {
	k := multiplexRunner(t)
	neighbour := holdTurn(t, k, "writer", "neighbour")
	pid := neighbour.pid()
	for mail, want := range map[string]any{
		`write {RUN,"type":"failed","why":"no"}`: new(*program.FailedError),
		`write {RUN,"type":"progress"}`:          new(*program.ProtocolError),
		`write {RUN,"type":"call","id":1}`:       new(*program.ProtocolError),
		`write {RUN,"type":"done","did":1}`:      new(*program.ProtocolError),
	} {
		if err := holdTurn(t, k, "writer", mail).end(); !errors.As(err, want) || isRefunded(err) {
			t.Errorf("%s: got %T %v", mail, err, err)
		}
	}
	stopped := holdTurn(t, k, "writer", "stopped")
	stopped.pid()
	stopped.stop(runner.ErrStoppedByPerson)
	if <-stopped.over; !errors.Is(stopped.err, runner.ErrStoppedByPerson) {
		t.Errorf("a stopped turn: %v", stopped.err)
	}
	hasty := *k
	hasty.Timeout = 50 * time.Millisecond
	slow := holdTurn(t, hasty, "writer", "slow")
	if <-slow.over; !errors.As(slow.err, new(*program.TimeoutError)) {
		t.Errorf("a slow turn: %v", slow.err)
	}
	fenced := &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) { return nil, runner.ErrFenced }}
	if _, err := k.Run(t.Context(), runnertest.Request(), fenced); !errors.Is(err, runner.ErrFenced) {
		t.Errorf("a fenced turn: %v", err)
	}
	func() {
		defer func() { _ = recover() }()
		k.Run(t.Context(), runnertest.Request(), &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) { panic("a defect") }})
		t.Error("a panic was recovered")
	}()
	holdTurn(t, k, "writer", "afterwards").succeeds()
	if neighbour.succeeds(); holdTurn(t, k, "writer", "next").pid() != pid {
		t.Error("the program was replaced")
	}
}

func TestMultiplexRefusesCallsAfterTheLastLine(t *testing.T) {
	k := multiplexRunner(t)
	refused := make(chan struct{})
	k.Transcript = stderrWatch(func(req runner.Request, line string) {
		if len(req.Events) > 0 {
			t.Errorf("stderr was attributed to mail %s", req.Events[0].ID)
		}
		if strings.Contains(line, `"ok":false`) {
			close(refused)
		}
	})
	holdTurn(t, k, "writer", "afterwards").succeeds()
	<-refused
}

type stderrWatch func(req runner.Request, line string)

func (stderrWatch) Began(runner.Request)                            {}
func (stderrWatch) Ended(runner.Request, string)                    {}
func (w stderrWatch) Wrote(req runner.Request, line string, _ bool) { w(req, line) }

func TestMultiplexEndsAProgramThatIgnoresCancel(t *testing.T) {
	k := multiplexRunner(t)
	k.CancelGrace = time.Millisecond
	neighbour, deaf := holdTurn(t, k, "writer", "deaf neighbour"), holdTurn(t, k, "writer", "deaf")
	w := pinned(t, neighbour.pid())
	deaf.pid()
	deaf.stop(runner.ErrStoppedByPerson)
	if <-deaf.over; !errors.Is(deaf.err, runner.ErrStoppedByPerson) {
		t.Errorf("the stopped turn: %v", deaf.err)
	}
	w.allGone(1, 0)
	if wait, ok := errors.AsType[*runner.WaitError](neighbour.end()); !ok || wait.Harmless || wait.Limit > 0 {
		t.Errorf("its neighbour must keep its attempt, and may have acted: %v", neighbour.err)
	}
	holdTurn(t, k, "writer", "next").succeeds()
}

func TestMultiplexIsolatesMailAfterTwoDeaths(t *testing.T) {
	for _, poison := range []string{"crash", `write {"type":"done"}`, "write banner"} {
		k := multiplexRunner(t)
		for range 2 {
			innocent, guilty := holdTurn(t, k, "writer", "innocent"), holdTurn(t, k, "writer", poison)
			if innocent.pid() != guilty.pid() {
				t.Fatalf("%s: they were kept apart too early", poison)
			}
			if !isRefunded(guilty.end()) || !isRefunded(innocent.end()) {
				t.Fatalf("%s: an attempt was charged before it was known to whom: %v; %v", poison, guilty.err, innocent.err)
			}
		}
		fresh, innocent, guilty := holdTurn(t, k, "writer", "fresh"), holdTurn(t, k, "writer", "innocent"), holdTurn(t, k, "writer", poison)
		if pids := (map[int]bool{fresh.pid(): true, innocent.pid(): true, guilty.pid(): true}); len(pids) != 3 {
			t.Fatalf("%s: processes %v, want three", poison, pids)
		}
		own := pinned(t, innocent.pid())
		if err := guilty.end(); err == nil || isRefunded(err) {
			t.Errorf("%s: alone it must use an attempt: %v", poison, err)
		}
		innocent.succeeds()
		own.allGone(1, 0)
		fresh.succeeds()
	}
}

// TestMultiplexIsolatesWithinThePlaces: without a place, mail that runs alone does so one at a time.
func TestMultiplexIsolatesWithinThePlaces(t *testing.T) {
	k := multiplexRunner(t)
	k.Programs.Limit(0, nil, func(string) {})
	mails := []string{"crash", "a", "b", "c"}
	for range 2 {
		var turns []*heldTurn
		for _, mail := range mails {
			turns = append(turns, holdTurn(t, k, "writer", mail))
			turns[len(turns)-1].pid()
		}
		for _, h := range turns {
			h.end()
		}
	}
	var turns sync.WaitGroup
	for _, mail := range mails[1:] {
		req := runnertest.Request()
		req.Events[0].ID = mail
		turns.Go(func() {
			_, err := k.Run(t.Context(), req, &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
				if n := k.Mark.Started.Count("writer"); n == nil || *n != 1 {
					t.Error("programs run side by side")
				}
				return json.RawMessage(`0`), nil
			}})
			if err != nil {
				t.Error(err)
			}
		})
	}
	turns.Wait()
}

// TestMultiplexDrainsAnOutdatedProgram: running turns end in the old program, and new ones start in another.
func TestMultiplexDrainsAnOutdatedProgram(t *testing.T) {
	for _, what := range []string{"role", "secret"} {
		k := multiplexRunner(t)
		var changed atomic.Bool
		next := *k
		if what == "role" {
			k.Current = func() bool { return !changed.Load() }
		} else {
			next.Env = func(context.Context) (program.Env, error) { return program.Env{Vars: []string{"KEY=new"}}, nil }
		}
		old := holdTurn(t, k, "writer", "old")
		w := pinned(t, old.pid())
		changed.Store(true)
		fresh := holdTurn(t, next, "writer", "new")
		if fresh.pid() == old.pid() {
			t.Errorf("%s: the old program got the turn", what)
		}
		old.succeeds()
		w.allGone(1, time.Minute)
		fresh.succeeds()
	}
}

func TestMultiplexedProgramExpiresOnlyWhenIdle(t *testing.T) {
	k := multiplexRunner(t)
	k.KeepAlive = time.Nanosecond
	h := holdTurn(t, k, "writer", "first")
	w := pinned(t, h.pid())
	h.succeeds()
	w.allGone(1, time.Minute)
}

func TestMultiplexedProgramThatCannotStart(t *testing.T) {
	k := multiplexRunner(t)
	k.Program = []string{t.TempDir() + "/agent"}
	for range 2 { // it is not there, and then it is no program
		for _, h := range []*heldTurn{holdTurn(t, k, "writer", "a"), holdTurn(t, k, "writer", "b")} {
			if err := h.end(); !errors.As(err, new(*program.StartError)) {
				t.Errorf("got %v", err)
			}
		}
		os.WriteFile(k.Program[0], []byte("text"), 0o700)
	}
}
