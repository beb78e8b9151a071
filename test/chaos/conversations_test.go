package chaos_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// desk is three real nodes with two seats, whose clerks book with a witness. One seat has a program for each
// turn, and the other one program for all.
type desk struct {
	*world
	witness    *witness
	witnessURL string

	conversations, messages int
	concurrency             int // of both seats, unless a trial changes it
}

// stepLimit bounds each wait of a trial.
const stepLimit = 3 * time.Minute

// TestConversations: an outside witness sees each conversation of a seat in order, every call once and none twice,
// while the seat's holder is killed, the seat moves, and its concurrency changes. At the full size, which is that of
// `make ci-full ONLY=cases`, the nodes host the replicas too, so each kill takes a server with it.
func TestConversations(t *testing.T) {
	d := startDesk(t)
	for _, seat := range []string{"pooled", "multiplexed"} {
		var faults []func(*testing.T)
		for range fleettest.Times(1, 10) {
			faults = append(faults, func(t *testing.T) { d.killHolder(t, seat) }, func(t *testing.T) { d.move(t, seat) })
		}
		var revisions []func(*testing.T)
		for _, n := range slices.Repeat([]int{1, 2 * d.concurrency, 2, d.concurrency}, fleettest.Times(1, 2)) {
			revisions = append(revisions, func(t *testing.T) { d.revise(t, n) })
		}
		if !t.Run(seat+"/kills-and-moves", func(t *testing.T) { d.trial(t, seat, "kills", faults) }) ||
			!t.Run(seat+"/revisions", func(t *testing.T) { d.trial(t, seat, "revisions", revisions) }) {
			return // its mail would disturb the next
		}
	}
	if _, err := d.tenureCLI(t.Context(), d.nodes[0], stepLimit, "audit"); err != nil {
		t.Error(err)
	}
}

func startDesk(t *testing.T) *desk {
	dir := t.TempDir()
	program, err := launcher.Build(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	d := &desk{
		world:   &world{dir: dir, tenure: program, began: time.Now(), free: natstest.FreePorts(t, 3*brokers)},
		witness: &witness{}, conversations: fleettest.Times(8, 200), messages: fleettest.Times(4, 20), concurrency: fleettest.Times(4, 32),
	}
	server := httptest.NewServer(d.witness)
	t.Cleanup(server.Close)
	d.witnessURL = server.URL
	if err := d.layOut(brokers); err != nil {
		t.Fatal(err)
	}
	if !fleettest.Full { // elections would take most of the time
		url := natstest.R1(t).Server(0).NodeURL()
		for _, n := range d.nodes {
			n.args = append(n.args[:slices.Index(n.args, "--stream-type")], "--stream-type", "external", "--stream-urls", url)
		}
	}
	t.Cleanup(func() { d.stop(t) })
	for _, n := range d.nodes {
		n.start("--company", d.document(t, d.concurrency))
	}
	return d
}

// stop ends the nodes, and shows the end of their logs if anything went wrong.
func (d *desk) stop(t *testing.T) {
	d.down()
	for _, v := range d.violations {
		t.Error(v)
	}
	for _, n := range d.nodes {
		n.api.Close()
		if text := n.logText(); t.Failed() {
			lines := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return strings.Contains(line, "level=INFO") })
			t.Logf("%s:\n%s", n.id, strings.Join(lines[max(0, len(lines)-60):], "\n"))
		}
	}
}

// document writes the company, and returns its file.
func (d *desk) document(t *testing.T, concurrency int) string {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("company: {name: Acme}\nservers: {witness: {url: %q, timeout: 10s}}\nroles:\n", d.witnessURL)
	for _, seat := range []string{"pooled", "multiplexed"} {
		text += fmt.Sprintf("  - {handle: %s, concurrency: %d, servers: [witness], when_broken: again, runner: {exec: [%q, %s], keep_alive: 5m, multiplex: %t}}\n",
			seat, concurrency, self, clerkArg, seat == "multiplexed")
	}
	d.revision++
	path := filepath.Join(d.dir, fmt.Sprintf("company-%d.yaml", d.revision))
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// trial sends the messages in as many waves as there are disturbances, and does one of those while each wave is
// being worked on. The next wave does not wait for the seat to recover.
func (d *desk) trial(t *testing.T, seat, name string, disturbances []func(*testing.T)) {
	d.witness.reset()
	d.awaitReady(t)
	var senders sync.WaitGroup
	defer senders.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	numbers := make([]chan int, d.conversations)
	for i := range numbers {
		numbers[i] = make(chan int, d.messages)
		senders.Go(func() { d.converse(ctx, seat, fmt.Sprintf("%s-%03d", name, i), numbers[i]) })
	}
	began, sent := time.Now(), 0
	for i, disturb := range disturbances {
		before := d.witness.count()
		for ; sent < (i+1)*d.messages/len(disturbances); sent++ {
			for _, c := range numbers {
				c <- sent + 1
			}
		}
		d.awaitBookings(t, before+d.conversations/2)
		disturb(t)
	}
	d.awaitBookings(t, d.conversations*d.messages)
	await(t, func() error { return d.drained(t.Context(), seat) }) // a repeat could still come
	d.witness.mu.Lock()
	defer d.witness.mu.Unlock()
	for _, v := range judgeBookings(d.witness.booked, d.conversations, d.messages) {
		t.Error(v)
	}
	if d.witness.peak < 2 {
		t.Error("no two turns ran at once")
	}
	t.Logf("%d conversations of %d messages and %d disturbances in %v: up to %d calls at once, %d of unknown outcome",
		d.conversations, d.messages, len(disturbances), time.Since(began).Round(time.Second), d.witness.peak, d.witness.lookups)
}

// converse sends the messages of one conversation, each until some node has acknowledged it.
func (d *desk) converse(ctx context.Context, seat, conversation string, numbers <-chan int) {
	for try := 0; ; {
		var number int
		select {
		case <-ctx.Done():
			return
		case number = <-numbers:
		}
		variables := map[string]any{"h": seat, "id": fmt.Sprint(conversation, "-", number), "c": conversation, "data": booking{conversation, number}}
		for ; ctx.Err() == nil; pause(ctx, 500*ms) {
			try++
			if _, err := client.Ask[any](ctx, d.nodes[try%len(d.nodes)].api, `mutation($h: ID!, $id: ID!, $data: JSON!, $c: String) {
				sendMessage(handle: $h, type: "task_assigned", id: $id, data: $data, conversation: $c) { id } }`, variables); err == nil {
				break
			}
		}
	}
}

// await waits until try succeeds.
func await(t *testing.T, try func() error) {
	t.Helper()
	if err := poll.For(t.Context(), stepLimit, 20*ms, try); err != nil {
		t.Fatal(err)
	}
}

// awaitBookings waits until the witness has that many, for as long as they keep coming.
func (d *desk) awaitBookings(t *testing.T, want int) {
	t.Helper()
	for had := d.witness.count(); had < want; had = d.witness.count() {
		await(t, func() error {
			if d.witness.count() == had {
				return fmt.Errorf("the witness still has %d bookings, want %d", had, want)
			}
			return nil
		})
	}
}

func (d *desk) drained(ctx context.Context, seat string) error {
	out, err := client.Ask[struct{ WaitingMail struct{ Edges []any } }](ctx, d.nodes[0].api,
		`query($h: ID!) { waitingMail(handle: $h, first: 1) { edges { cursor } } }`, map[string]any{"h": seat})
	if err == nil && len(out.WaitingMail.Edges) > 0 {
		return fmt.Errorf("mail waits for %s", seat)
	}
	return err
}

func (d *desk) awaitReady(t *testing.T) {
	t.Helper()
	await(t, func() error {
		if i := slices.IndexFunc(d.nodes, func(n *node) bool { return !n.ready(t.Context()) }); i >= 0 {
			return fmt.Errorf("%s is not ready", d.nodes[i].id)
		}
		return nil
	})
}

// holder returns the node that says of itself that it holds the seat.
func (d *desk) holder(t *testing.T, seat string) (found *node) {
	t.Helper()
	await(t, func() error {
		for _, n := range d.nodes {
			page, _ := n.seats(t.Context()) // it may be starting
			if slices.ContainsFunc(page.Nodes(), func(s client.Seat) bool { return s.Handle == seat && s.State == "HELD" && s.Node() == n.id }) {
				found = n
				return nil
			}
		}
		return fmt.Errorf("no node holds %s", seat)
	})
	return found
}

func (d *desk) killHolder(t *testing.T, seat string) {
	n := d.holder(t, seat)
	if err := n.end(syscall.SIGKILL, 0); err != nil {
		t.Fatal(err)
	}
	n.start()
}

// move asks until the seat is on another node; one that has its share of seats refuses. It returns with all nodes
// ready, so that the next kill leaves a quorum.
func (d *desk) move(t *testing.T, seat string) {
	from, try := d.holder(t, seat), 0
	await(t, func() error {
		if d.holder(t, seat) != from {
			return nil
		}
		try++
		to := d.nodes[(from.i+1+try%2)%len(d.nodes)]
		_, err := from.api.Operate(t.Context(), "moveSeat", map[string]any{"handle": seat, "to": to.id, "reason": "a trial"})
		pause(t.Context(), 100*ms)
		return fmt.Errorf("%s is still on %s; asked to move it: %w", seat, from.id, err)
	})
	d.awaitReady(t)
}

func (d *desk) revise(t *testing.T, concurrency int) {
	file := d.document(t, concurrency)
	await(t, func() error {
		_, err := d.tenureCLI(t.Context(), d.nodes[0], stepLimit, "company", "apply", file, "--reason", "a trial")
		return err
	})
}
