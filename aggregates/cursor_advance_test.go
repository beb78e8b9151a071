package aggregates_test

import (
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

const advancing = events.Incarnation("n:00000001")

func advanced(t *testing.T, c aggregates.Cursor, cmd aggregates.CursorCommand) aggregates.Cursor {
	t.Helper()
	decided, err := aggregates.DecideCursor("dev", events.Inbox, c, cmd)
	if err != nil {
		t.Fatal(err)
	}
	if len(decided) == 0 {
		return c
	}
	subjects, _ := events.NewSubjects("crewlet")
	w, err := events.Encode(subjects, events.Meta{ID: "id", Source: advancing}, decided[0])
	if err != nil || len(w.Data) > 512<<10 {
		t.Fatalf("%d bytes: %v", len(w.Data), err)
	}
	return aggregates.EvolveCursor(c, c.Last, decided[0].(events.CursorEvent))
}

func heldCursor() aggregates.Cursor {
	return aggregates.Cursor{Exists: true, CursorSnapshot: events.CursorSnapshot{Epoch: 1, Owner: advancing}}
}

// TestAdvanceIsItsCommandsOneByOne gives each open message to one command at most, as lanes do.
func TestAdvanceIsItsCommandsOneByOne(t *testing.T) {
	for seed := range uint64(50) {
		r, c := rand.New(rand.NewPCG(seed, 1)), heldCursor()
		for range 20 {
			cmd := aggregates.AdvanceMail{Epoch: 1, Owner: advancing, Seen: []uint64{c.Read + 1, c.Read + 3, c.Read + 4}}
			single := advanced(t, c, aggregates.SettleMail{Epoch: 1, Owner: advancing, Seen: cmd.Seen})
			for _, o := range single.Open {
				seqs := []uint64{o.Seq}
				steps := []aggregates.CursorCommand{
					aggregates.SettleMail{Epoch: 1, Owner: advancing, Ack: seqs, Done: true},
					aggregates.SettleMail{Epoch: 1, Owner: advancing, Nak: seqs, Why: "no"},
					aggregates.HoldMail{Epoch: 1, Owner: advancing, Run: "job", Seqs: seqs},
					aggregates.FreeMail{Epoch: 1, Owner: advancing, Run: "job"},
				}
				if i := r.IntN(10); i < len(steps) {
					cmd.Steps, single = append(cmd.Steps, steps[i]), advanced(t, single, steps[i])
				} else if i < 7 {
					cmd.Attempt = append(cmd.Attempt, o.Seq)
				}
			}
			single = advanced(t, single, aggregates.AttemptMail{Epoch: 1, Owner: advancing, Seqs: cmd.Attempt})
			if c = advanced(t, c, cmd); !slices.Equal(c.Open, single.Open) || !slices.Equal(c.Tried, single.Tried) || !reflect.DeepEqual(c.Failed, single.Failed) {
				t.Fatalf("seed %d: together %+v, one by one %+v", seed, c, single)
			}
		}
	}
}

func TestAdvanceIsFencedAndBounded(t *testing.T) {
	cmd := aggregates.AdvanceMail{Epoch: 1, Owner: advancing}
	for i := range uint64(aggregates.MaxWideMail) { // far apart, and every second one running
		if cmd.Seen = append(cmd.Seen, (i+1)*100_000); i%2 == 0 {
			cmd.Attempt = append(cmd.Attempt, (i+1)*100_000)
		}
	}
	c := advanced(t, heldCursor(), cmd)
	advanced(t, c, aggregates.AttemptMail{Epoch: 1, Owner: advancing, Seqs: cmd.Seen[1:2]}) // one turn at a time goes on with it
	for name, more := range map[string]aggregates.CursorCommand{
		"in lanes":      aggregates.AdvanceMail{Epoch: 1, Owner: advancing, Seen: []uint64{c.Read + 1}},
		"one at a time": aggregates.AttemptMail{Epoch: 1, Owner: advancing, Seqs: []uint64{c.Read + 1}},
	} {
		if _, err := aggregates.DecideCursor("dev", events.Inbox, c, more); !errors.As(err, new(*aggregates.FullError)) {
			t.Errorf("more mail %s: %v", name, err)
		}
	}
	c.Epoch++
	if _, err := aggregates.DecideCursor("dev", events.Inbox, c, cmd); !errors.As(err, new(*aggregates.FencedError)) {
		t.Errorf("under a successor: %v", err)
	}
}

// BenchmarkAdvance stops a thousand turns, beside little and much other open mail.
func BenchmarkAdvance(b *testing.B) {
	for _, open := range []int{1000, aggregates.MaxWideMail} {
		c, cmd := heldCursor(), aggregates.AdvanceMail{Epoch: 1, Owner: advancing}
		for c.Read < uint64(open) {
			c.Read++
			if c.Open = append(c.Open, events.OpenMail{Seq: c.Read}); c.Read <= 1000 {
				cmd.Steps = append(cmd.Steps, aggregates.SettleMail{Ack: []uint64{c.Read}})
			}
		}
		b.Run(strconv.Itoa(open), func(b *testing.B) {
			for b.Loop() {
				if _, err := aggregates.DecideCursor("dev", events.Inbox, c, cmd); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
