package node_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// claimingAgent calls claim_task $0 times, and replies with the number of tasks that it got.
const claimingAgent = `read -r _
calls=0 got=0
while [ $((calls += 1)) -le $0 ]; do
	echo '{"type":"call","id":"'$calls'","tool":"claim_task","args":{}}'
	read -r result
	case $result in *'"state":"doing"'*) got=$((got + 1)) ;; esac
done
echo '{"type":"done","reply":'$got'}'`

// BenchmarkSeatsClaimTasks has the agents of 64 seats on three nodes claim tasks, with three replicas. It measures
// from the first mail to the end of the last turn, so it includes starting the programs and journaling their calls.
func BenchmarkSeatsClaimTasks(b *testing.B) {
	const seats, each = 64, 50
	doc := []byte("company: {name: Acme}\nestate: {}\nroles:\n")
	for i := range seats {
		doc = fmt.Appendf(doc, "  - {handle: s%d, runner: {exec: [sh, -c, %q, '%d']}}\n", i, claimingAgent, each)
	}
	brokers := natstest.R3(b)
	var nodes []*hosted
	for i := range brokers.Len() {
		cfg := hostedConfig(b, fmt.Sprint("n", i), brokers.Server(i).NodeURL())
		cfg.Stream.Replicas = brokers.Len()
		nodes = append(nodes, hostNode(b, cfg, doc))
	}
	fleettest.Eventually(b, time.Minute, "no node holds more than its share", func() bool {
		return admitting(nodes) == seats && !slices.ContainsFunc(nodes, func(h *hosted) bool { return h.held() > seats/len(nodes)+1 })
	})
	for round := 0; b.Loop(); round++ {
		b.StopTimer()
		id := fmt.Sprint("round-", round)
		seedTasks(b, nodes, id, seats*each)
		b.StartTimer()
		for i := range seats {
			m := events.Mail{Handle: fmt.Sprint("s", i), Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Data: []byte(`{}`)}
			if _, err := nodes[0].Shell().Send(b.Context(), m); err != nil {
				b.Fatal(err)
			}
		}
		for i := range seats {
			if c, err := nodes[0].Views.AwaitCompletion(b.Context(), fmt.Sprint("s", i), id); err != nil || string(c.Reply) != strconv.Itoa(each) {
				b.Fatalf("seat s%d got %s of %d tasks (%v)", i, c.Reply, each, err)
			}
		}
	}
	b.ReportMetric(float64(b.N*seats*each)/b.Elapsed().Seconds(), "claims/s")
	b.ReportMetric(0, "ns/op")
}

// seedTasks appends n open tasks, and waits until every node has them.
func seedTasks(b *testing.B, nodes []*hosted, title string, n int) {
	tasks := make([]events.Event, n)
	for i := range tasks {
		tasks[i] = records.Record{
			Kind: events.EstateTask, ID: "t-" + records.OpID(title, fmt.Sprint(i))[:16], Generation: 1, Version: 1,
			Task: events.TaskFields{Title: title, State: records.Open, Order: uint64(i)},
		}
	}
	if err := nodes[0].Shell().AppendEstate(b.Context(), events.StreamEstate, tasks...); err != nil {
		b.Fatal(err)
	}
	for _, h := range nodes {
		fleettest.Eventually(b, time.Minute, "the copy has all tasks", func() bool {
			res, _ := h.Estate().Do(b.Context(), records.Request{Method: records.ListTasks})
			return res.Lag != nil && *res.Lag == 0
		})
	}
}
