package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// BenchmarkErase erases one customer of many, each of whom has left what one turn of a model does. It reports the time
// beside that of reading the same streams once.
func BenchmarkErase(b *testing.B) {
	for _, customers := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(customers), func(b *testing.B) {
			cfg, seat := defaultNode(b), fleettest.SeatName(0)
			node := hostNode(b, cfg, fleettest.Echoes(1, ""))
			awaitShares(b, time.Minute, []*hosted{node}, 1)
			storeCustomers(b, node, seat, customers)
			node.stop()
			node = hostNode(b, cfg, fleettest.Echoes(1, "")) // the holder reads the memory
			awaitShares(b, 5*time.Minute, []*hosted{node}, 1)
			<-node.Views.Ready()
			api, i := fleettest.Client(b, node.URL()), 0
			for b.Loop() {
				i++
				got, err := client.Ask[struct {
					Erase struct {
						Found []struct{ Count int }
						Done  bool
					}
				}](b.Context(), api,
					`mutation($s:String){erase(sender:$s,reason:"asked"){done found{count}}}`, map[string]any{"s": fmt.Sprint("email:", i, "@c.example")})
				if err != nil || !got.Erase.Done || !strings.Contains(fmt.Sprint(got.Erase.Found), "1") {
					b.Fatalf("%+v, %v", got, err)
				}
			}
			began := time.Now()
			for _, st := range []events.Stream{events.StreamWork, events.StreamMemories, events.StreamTurns} {
				node.Store.Stream(st).Follow(b.Context(), 1, nil, func(_ []events.Message, caughtUp bool) error {
					return map[bool]error{true: events.ErrNotFound}[caughtUp]
				})
			}
			b.ReportMetric(float64(b.Elapsed())/float64(i)/float64(time.Since(began)), "reads/op")
		})
	}
}

func storeCustomers(b *testing.B, node *hosted, seat string, customers int) {
	text, owner := strings.Repeat("word ", 60), events.Incarnation("a:00000000")
	batches := map[events.Stream][]events.Write{}
	for i := 1; i <= customers; i++ {
		id, sender, conversation := fmt.Sprint("m", i), fmt.Sprint("email:", i, "@c.example"), fmt.Sprint("c", i)
		ids, work, chains, scope := []string{id}, events.DigestAll(id), []string{events.Digest(id)}, "sender:"+sender
		record := events.TurnRecorded{
			Handle: seat, Thread: events.TurnToken(conversation), Work: events.TurnToken(work), Part: events.PartSteps, Steps: []events.TurnStep{{Text: text}, {Text: text}, {Text: text}},
			TurnAttempt: events.TurnAttempt{Run: id, Epoch: 1, Owner: owner, WorkKey: work, EventIDs: ids, Sender: sender, Conversation: conversation, Scope: scope, Chains: chains},
		}
		ended := record
		ended.Part = events.PartEnded
		for st, all := range map[events.Stream][]events.Event{
			events.StreamWork: {events.TurnCompleted{
				Handle: seat, EventID: id, EventIDs: ids, WorkKey: work, Epoch: 1, Owner: owner, Outcome: events.OutcomeDone, Reply: fmt.Appendf(nil, "%q", text),
				Detail: &events.TurnDetail{From: []string{sender}, Conversation: conversation, Chains: chains},
			}},
			events.StreamMemories: {events.EpisodeRecorded{
				RowBody: events.RowBody{Handle: seat, Key: events.RowKey(work), Origin: events.Origin{By: events.ByTurn, WorkKey: work, Trust: events.TrustTold, Scope: scope}},
				Asked:   text, Answered: text, People: []string{sender}, Conversation: conversation, Chains: chains, EventIDs: ids, Outcome: events.OutcomeDone,
			}},
			events.StreamTurns: {record, ended, events.ExchangeKept{Handle: seat, Thread: record.Thread, Work: record.Work, WorkKey: work, Messages: fmt.Appendf(nil, "[%q]", text)}},
		} {
			for _, e := range all {
				w, err := events.Encode(node.Store.Subjects(), events.Meta{ID: id, Time: time.Now()}, e)
				if err != nil {
					b.Fatal(err)
				}
				batches[st] = append(batches[st], w)
			}
			if i%200 == 0 {
				if _, err := node.Store.Stream(st).AppendBatch(b.Context(), batches[st]); err != nil {
					b.Fatal(err)
				}
				batches[st] = nil
			}
		}
	}
}
