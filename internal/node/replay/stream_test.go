package replay_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// exportOf writes messages, which are in the order of an export.
func exportOf(tb testing.TB, subjects events.Subjects, created time.Time, msgs []events.Message) []byte {
	tb.Helper()
	tally, createdAt := audit.NewTally(subjects), map[events.Stream]string{}
	for _, m := range msgs {
		tally.Add(m)
		createdAt[m.Stream] = created.Format(time.RFC3339Nano)
	}
	var out bytes.Buffer
	w, err := audit.NewWriter(&out, tally.Header(createdAt))
	for i := 0; err == nil && i < len(msgs); i++ {
		err = w.Add(msgs[i])
	}
	if err == nil {
		_, err = w.Close()
	}
	if err != nil {
		tb.Fatal(err)
	}
	return out.Bytes()
}

// An export answers each read as the broker does, whatever gaps erasures have left in it.
func TestAnExportReadsAsTheBroker(t *testing.T) {
	ctx, random := t.Context(), rand.New(rand.NewPCG(1, 2))
	twin, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer twin.Close()
	subject := func(tokens ...string) string {
		name := "acme.turns"
		for range 4 {
			name += "." + tokens[random.IntN(len(tokens))]
		}
		return name
	}
	now := time.Now().UTC()
	msgs := []events.Message{{Stream: events.StreamFleet, Seq: 1, At: now, Subject: "acme.fleet.other"}}
	err = twin.Load(ctx, broker.Restoration{}, events.StreamTurns, now, func(add func(events.Message) error) error {
		for seq := uint64(3); seq < 600; seq += 1 + random.Uint64N(4) {
			msgs = append(msgs, events.Message{Stream: events.StreamTurns, Seq: seq, At: now, Subject: subject("a", "b", "turns"), Data: []byte("{}")})
			if err := add(msgs[len(msgs)-1]); err != nil {
				return err
			}
		}
		return nil
	})
	r, failed := open(t, exportOf(t, twin.Subjects(), now, msgs))
	if err = errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for range 300 {
		filter, literal, at := subject("a", "b", "turns", "*", "*", "*", "none"), subject("a", "b"), random.Uint64N(620)
		if random.IntN(4) == 0 {
			filter = filter[:strings.LastIndexByte(filter[:strings.LastIndexByte(filter, '.')], '.')] + ".>"
		}
		read := func(s broker.Stream) (answers []string) {
			one := func(m events.Message, err error) { answers = append(answers, fmt.Sprint(m.Seq, m.Subject, err)) }
			each := func(msgs []events.Message, err error) {
				for _, m := range append(msgs, events.Message{}) {
					one(m, err)
				}
			}
			one(s.Get(ctx, at))
			one(s.Last(ctx, filter))
			one(s.Next(ctx, filter, at))
			each(s.GetEach(ctx, at, at+1, at+2))
			each(s.LastPerSubject(ctx, filter))
			newest, _, err := s.Newest(ctx, literal, "acme.turns.turns.a.a.a")
			each(newest, err)
			return append(answers, fmt.Sprint(s.SubjectsAt(ctx, filter)))
		}
		if got, want := fmt.Sprint(read(r.Stream(events.StreamTurns))), fmt.Sprint(read(twin.Stream(events.StreamTurns))); got != want {
			t.Fatalf("%s at %d:\ngot  %s\nwant %s", filter, at, got, want)
		}
	}
	if _, err := r.Stream(events.StreamTurns).Append(ctx, events.Write{}); err == nil {
		t.Error("it takes a write")
	}
}

// A stream that the export lacks is not taken for an empty one.
func TestAMissingStreamIsSaidToBeMissing(t *testing.T) {
	url := serve(t, histories(t)["killed-node"])
	for query, want := range map[string]string{
		`{ usage { turns } }`:                                       "the export has nothing of USAGE",
		`{ attempts { edges { cursor } } }`:                         "the export has no record of turns",
		`{ tasks { totalCount } }`:                                  "the company has no estate",
		`{ fleet { limitsReached { why } } }`:                       `"limitsReached":null`,
		`{ turns(first: 1) { edges { node { steps { kind } } } } }`: `"steps":null`,
	} {
		if answer := ask(t, url, query); !strings.Contains(answer, want) {
			t.Errorf("%s: got %s", query, answer)
		}
	}
}
