package memory_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// play runs a test in virtual time, on a fleet whose company has the seat dev.
func play(t *testing.T, do func(t *testing.T, f *seattest.Fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		f.Seats("dev")
		do(t, f)
	})
}

// desk is a node's memories, with the seat dev.
type desk struct {
	*memory.Memories
	t      *testing.T
	conn   *broker.Memory
	shell  *commands.Shell
	log    *seattest.Records
	tenure commands.Tenure
	used   []string // the tools of each turn

	served   uint64 // epoch of the last tenure that ran turns
	gaveBack atomic.Int32
}

func deskOf(t *testing.T, f *seattest.Fleet, node string) *desk {
	t.Helper()
	return deskWith(t, f, node, nil)
}

// deskWith is deskOf with an endpoint for embeddings.
func deskWith(t *testing.T, f *seattest.Fleet, node string, e *llm.Embeddings) *desk {
	t.Helper()
	d := &desk{t: t, conn: f.Conn.Peer(), log: &seattest.Records{}}
	d.shell = commands.New(seattest.NewLog(d.conn), d.conn.Subjects(), f.Boot(node))
	d.Memories = memory.New(memory.Deps{Subjects: d.conn.Subjects(), Shell: d.shell, Rows: broker.NewMemories(d.conn), Log: d.log.Logger(), Embeddings: e, Now: clock.FromTime,
		Served:   func(string, uint64) uint64 { return d.served },
		GiveBack: func(string) { d.gaveBack.Add(1) },
	})
	t.Cleanup(func() {
		d.conn.Faults.CutOff(true)
		d.down(component.Fenced)
		d.conn.Faults.Settle()
		_ = d.conn.Close()
	})
	return d
}

// up claims the seat from whoever had it and brings its memory up.
func (d *desk) up() *desk {
	d.t.Helper()
	if err := d.tryUp(); err != nil {
		d.t.Fatal(err)
	}
	return d
}

func (d *desk) tryUp() error {
	d.t.Helper()
	old := func(uint64) (time.Duration, bool) { return time.Hour, true }
	var err error
	if d.tenure, err = d.shell.Claim(d.t.Context(), events.SeatLease("dev"), commands.Claim{TTL: time.Minute, Protocol: 4}, old); err != nil {
		d.t.Fatal(err)
	}
	return d.Up(d.t.Context(), component.Held{Tenure: d.tenure})
}

func (d *desk) down(mode component.Mode) {
	d.t.Helper()
	if err := d.Down(context.WithoutCancel(d.t.Context()), "dev", mode); err != nil {
		d.t.Fatal(err)
	}
}

// call has the seat's agent call a tool, in a turn about mail from ops.
func (d *desk) call(name, args string) (answer, refused string) {
	d.t.Helper()
	mail := runner.TriggerEvent{Sender: "ops", SenderName: "Olga", Conversation: "c1"}
	t := turn.Turn{Request: runner.Request{Seat: "dev", WorkKey: "work", Events: []runner.TriggerEvent{mail}}, Run: "run"}
	kit, err := tool.NewKit(t.Caller(), d.Tools())
	if err != nil {
		d.t.Fatal(err)
	}
	value, err := kit.Call(d.t.Context(), name, json.RawMessage(args))
	if err != nil {
		return "", err.Error()
	}
	return string(value), ""
}

// says calls a tool and fails unless the answer has all parts, and lacks those that begin with "!".
func (d *desk) says(name, args string, parts ...string) {
	d.t.Helper()
	answer, refused := d.call(name, args)
	for _, p := range parts {
		missing, unwanted := strings.CutPrefix(p, "!")
		if strings.Contains(answer+refused, missing) == unwanted {
			d.t.Errorf("%s %s: want %q in %s%s", name, args, p, answer, refused)
		}
	}
}

// turned records a turn on that work.
func (d *desk) turned(tenure commands.Tenure, workKey, run, text string) error {
	return d.turnedWithin(time.Hour, tenure, workKey, run, text)
}

func (d *desk) turnedWithin(patience time.Duration, tenure commands.Tenure, workKey, run, text string) error {
	ctx, cancel := context.WithTimeout(d.t.Context(), patience)
	defer cancel()
	data, _ := json.Marshal(text)
	t := turn.Turn{
		Request: runner.Request{Seat: "dev", Epoch: tenure.Epoch, WorkKey: workKey, Events: []runner.TriggerEvent{
			{ID: "e-" + run, Type: events.TaskAssigned, Data: data, Conversation: "c1", Sender: "ops"},
		}},
		Run: run, Began: time.Now(), Called: d.used,
	}
	return d.Record(ctx, tenure, t, events.TurnCompleted{Handle: "dev", EventIDs: []string{"e-" + run}, WorkKey: workKey, Outcome: events.OutcomeDone, Reply: json.RawMessage(`"sent"`)})
}

// note is the id of a note that says text.
func note(text string) events.RowID { return events.NewRowID(events.KindNote, text) }

func args(format string, values ...any) string { return fmt.Sprintf(format, values...) }
