package replay_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
)

// busyHistory returns an export in which one seat has had so many turns, each with a record in every stream.
func busyHistory(tb testing.TB, turns int) []byte {
	const owner = events.Incarnation("n1:0000000a")
	subjects, _ := events.NewSubjects("acme")
	created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var msgs []events.Message
	at, last := created, map[events.Stream]uint64{}
	add := func(st events.Stream, e events.Event) {
		w, err := events.Encode(subjects, events.Meta{ID: fmt.Sprint("e", len(msgs)), Command: "c", Source: owner, Time: at}, e)
		if err != nil {
			tb.Fatal(err)
		}
		last[st]++
		msgs = append(msgs, events.Message{Stream: st, Seq: last[st], At: at, Subject: w.Subject, Header: w.Header, Data: w.Data})
	}
	_, applied, err := roster.Pack("company.yaml", []byte("company: {name: Acme}\nestate: {}\nroles: [{handle: desk, runner: {echo: {}}}]\n"))
	if err != nil {
		tb.Fatal(err)
	}
	applied.Revision = 1
	add(events.StreamFleet, applied)
	add(events.StreamFleet, events.EstateAnchored{Generation: 1, CreatedAt: created.Format(time.RFC3339Nano)})
	for i := range turns {
		at = at.Add(time.Second)
		id, epoch, used := fmt.Sprint("mail-", i), uint64(i+1), events.Usage{Input: 10, Turns: 1}
		work, lease := events.DigestAll(id), events.SeatLease("desk")
		add(events.StreamFleet, events.LeaseClaimed{Lease: lease, Epoch: epoch, Owner: owner, TTL: 15000})
		add(events.StreamFleet, events.LeaseReleased{Lease: lease, Epoch: epoch, Owner: owner, Reason: events.ReasonDrain})
		add(events.StreamWork, events.TurnCompleted{
			Handle: "desk", EventID: id, EventIDs: []string{id}, WorkKey: work, Epoch: epoch, Owner: owner, Outcome: events.OutcomeDone, Attempts: 1,
			Detail: &events.TurnDetail{Chains: []string{work}, Root: true, Conversation: id, Began: at, Usage: used},
		})
		add(events.StreamTurns, events.TurnRecorded{
			Handle: "desk", Thread: events.TurnToken(id), Work: events.TurnToken(work), Part: events.PartEnded,
			TurnAttempt: events.TurnAttempt{Run: id, Attempt: 1, Epoch: epoch, Owner: owner, Began: at, WorkKey: work, EventIDs: []string{id}, Conversation: id},
			Steps:       []events.TurnStep{{Number: 1, Kind: events.StepEnded, At: at, Outcome: "completed", Usage: used}},
		})
		row := events.RowBody{Handle: "desk", Key: events.RowKey(work), Origin: events.Origin{By: events.ByTurn, Trust: events.TrustOwn, WorkKey: work}}
		add(events.StreamMemories, events.EpisodeRecorded{RowBody: row, Asked: "Where is order " + id, Outcome: events.OutcomeDone, Began: at, Ended: at})
		add(events.StreamMemories, events.JobRecorded{
			Handle: "desk", Key: events.RowKey(id), Change: id, Epoch: epoch, Owner: owner, Kind: events.JobQuestion, State: events.JobEnded, End: events.JobCompleted, Created: at, Since: at,
		})
		add(events.StreamUsage, events.UsageCharged{Handle: "desk", Attempt: id, Number: 1, Total: used})
		add(events.StreamEstate, events.EstateRecord{Kind: events.EstatePage, ID: "orders/" + id, Generation: 1, Version: 1, By: "seat:desk", At: at, Text: "order " + id})
	}
	order := streams.All()
	slices.SortStableFunc(msgs, func(a, b events.Message) int {
		return cmp.Compare(slices.Index(order, a.Stream), slices.Index(order, b.Stream))
	})
	return exportOf(tb, subjects, created, msgs)
}

// readEverything opens a busyHistory, reads each stream, and explains a tenth of its turns.
func readEverything(tb testing.TB, history []byte, turns int) {
	url := serve(tb, history)
	queries := map[string]string{
		`{ usage(window: MONTH) { turns } }`:                              fmt.Sprintf(`"turns":%d}`, turns),
		`{ jobs { totalCount } }`:                                         fmt.Sprintf(`"totalCount":%d}`, turns),
		`{ memory(handle: "desk") { totalCount } }`:                       fmt.Sprintf(`"totalCount":%d}`, turns),
		`{ estate { records } }`:                                          fmt.Sprintf(`"records":%d}`, turns),
		`{ search(query: "order") { hits { id } } }`:                      "orders/mail-",
		`{ attempts(first: 100) { edges { node { run } } } }`:             "mail-",
		`{ turns { edges { node { memory { mail } steps { kind } } } } }`: `"mail":"Where is order mail-`,
	}
	for i := 0; i < turns; i += 10 {
		queries[fmt.Sprintf(`{ explainTurn(handle: "desk", eventId: "mail-%d") { cost { tokens complete } } }`, i)] = `"tokens":10,"complete":true`
	}
	for query, want := range queries {
		if answer := ask(tb, url, query); !strings.Contains(answer, want) {
			tb.Fatalf("%s: got %.300s, want %s", query, answer, want)
		}
	}
}

// Each stream has more lines than a follower gets at once.
func TestLongStreamsAreReadWhole(t *testing.T) { readEverything(t, busyHistory(t, 520), 520) }

// BenchmarkReplayTenfold compares a history of 8,000 events with one of 80,000. The target for the ratio is 12 at most.
func BenchmarkReplayTenfold(b *testing.B) {
	const turns = 1000
	short, long := busyHistory(b, turns), busyHistory(b, 10*turns)
	var took [2]time.Duration
	for b.Loop() {
		began := time.Now()
		readEverything(b, short, turns)
		between := time.Now()
		readEverything(b, long, 10*turns)
		took[0], took[1] = took[0]+between.Sub(began), took[1]+time.Since(between)
	}
	b.ReportMetric(took[0].Seconds()/float64(b.N), "short-s")
	b.ReportMetric(took[1].Seconds()/float64(b.N), "long-s")
	b.ReportMetric(took[1].Seconds()/took[0].Seconds(), "ratio")
}
