package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// moodyScript is fleettest.EffectScript for mail that fails as well, until somebody makes
// the file UP beside the effects.
const moodyScript = `read -r turn || exit 1
case $turn in *'"fails":true'*) [ -e "$1.up" ] || exit 1 ;; esac
printf '%s\n' "$turn" >>"$1"
case $turn in *'"slow":true'*) sleep 0.4 ;; esac
echo '{"type":"done"}'
`

// streamWatch is what happens to the settings of a fleet's streams.
type streamWatch struct {
	t     *testing.T
	nc    *nats.Conn
	store broker.Store

	mu      sync.Mutex
	changes []string // of streams' settings, and consumers of MAIL
}

// watchStreams hears of every stream that is made, changed or deleted, and of
// every consumer that mail would be read by, from now on.
func watchStreams(t *testing.T, url string, store broker.Store) *streamWatch {
	t.Helper()
	nc, err := nats.Connect(url, nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	w, began := &streamWatch{t: t, nc: nc, store: store}, time.Now()
	mail := store.Subjects().StreamName(events.StreamMail)
	for _, subject := range []string{"$JS.EVENT.ADVISORY.STREAM.>", "$JS.EVENT.ADVISORY.CONSUMER.CREATED." + mail + ".>"} {
		_, err := nc.Subscribe(subject, func(m *nats.Msg) {
			var told struct {
				At time.Time `json:"timestamp"`
			}
			if err := json.Unmarshal(m.Data, &told); err == nil && told.At.Before(began) {
				return // the broker tells late of the streams that the test has just made
			}
			if strings.Contains(m.Subject, ".BATCH_ABANDONED.") {
				return // a node was killed while it sent a batch, which changed nothing
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			w.changes = append(w.changes, fmt.Sprintf("%s: %s", m.Subject, m.Data))
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := nc.Flush(); err != nil {
		t.Fatal(err)
	}
	return w
}

// heard lists what it heard of.
func (w *streamWatch) heard() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes
}

// settings reads the settings of all streams.
func (w *streamWatch) settings() map[events.Stream]jetstream.StreamConfig {
	w.t.Helper()
	js, err := jetstream.New(w.nc)
	if err != nil {
		w.t.Fatal(err)
	}
	all := map[events.Stream]jetstream.StreamConfig{}
	for _, st := range fleettest.Streams {
		s, err := js.Stream(w.t.Context(), w.store.Subjects().StreamName(st))
		if err != nil {
			w.t.Fatal(err)
		}
		all[st] = s.CachedInfo().Config
	}
	return all
}

// mixedFleet is two nodes whose files differ in everything that touches mail.
type mixedFleet struct {
	t       *testing.T
	brokers *natstest.Brokers
	args    map[string][]string
	progs   map[string]string // each one's build
	nodes   map[string]*running
	runs    map[string][]*launcher.Log
}

// startMixedFleet starts the node "a".
func startMixedFleet(t *testing.T, brokers *natstest.Brokers, company string) *mixedFleet {
	t.Helper()
	url := brokers.Server(0).NodeURL()
	f := &mixedFleet{t: t, brokers: brokers, progs: map[string]string{"a": releasedBuild(t), "b": releasedBuild(t)}, nodes: map[string]*running{}, runs: map[string][]*launcher.Log{}}
	node := func(id string, own ...string) []string {
		return append([]string{
			"run", "--node-id", id, "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--stream-type", "external",
			"--stream-urls", url, "--coordination-type", "embedded-kv", "--company", company,
		}, own...)
	}
	f.args = map[string][]string{
		"a": node("a", "--coordination-lease-ttl-seconds", "3", "--seat-sweep-interval", "1s", "--mailbox-grace", "48h",
			"--mailbox-tick", "200ms", "--mailbox-retire-budget", "1s"),
		"b": node("b", "--coordination-lease-ttl-seconds", "7", "--seat-sweep-interval", "500ms", "--seat-limits", "fixed",
			"--seat-claim-limit-per-sweep", "8", "--mailbox-grace", "1s", "--mailbox-tick", "300ms", "--mailbox-resume-after", "20m"),
	}
	if fleettest.Full {
		f.progs["b"] = olderBuild(t)
	}
	f.start("a")
	return f
}

func (f *mixedFleet) start(id string) {
	f.t.Helper()
	f.nodes[id] = startProgram(f.t, f.progs[id], f.args[id]...)
	f.runs[id] = append(f.runs[id], f.nodes[id].Log)
}

// said counts the lines that the runs of a node logged; most is the most in one.
func (f *mixedFleet) said(id, pattern string) (all, most int) {
	for _, run := range f.runs[id] {
		n := run.Count(pattern)
		all, most = all+n, max(most, n)
	}
	return all, most
}

// absentMailbox is what a node shows of a removed seat's mailbox.
type absentMailbox struct {
	State     string
	Pending   *int
	RetiresAt time.Time
}

// awaitAbsent waits until a node shows that the removal of a seat is recorded, and counts the seat's mail. The view of
// a node that has just started can be behind, and a node leaves the count out while the broker is slow. The node log is
// no substitute: it lacks seat_mailbox_absent if the write was stored but its answer came too late.
func (f *mixedFleet) awaitAbsent(id, handle string) (box absentMailbox) {
	f.t.Helper()

	poll.UntilNil(f.t, fleettest.Patiently(fleetLimit), 50*time.Millisecond, id+" shows the absent mailbox", func() error {
		out, errs, code := f.nodes[id].tenure("mailbox", "show", handle, "-o", "json")
		if code != 0 {
			return fmt.Errorf("exit %d: %s", code, errs)
		}

		var shown struct{ Mailbox absentMailbox }
		if err := json.Unmarshal([]byte(out), &shown); err != nil {
			return err
		}

		box = shown.Mailbox
		if box.State != "ABSENT" || box.RetiresAt.IsZero() || box.Pending == nil {
			return fmt.Errorf("got %s", out)
		}

		return nil
	})

	return box
}

// sendTold sends mail with that data.
func sendTold(ctx context.Context, shell *commands.Shell, handle, id, data string) error {
	_, err := shell.Send(ctx, events.Mail{
		Handle: handle, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now().UTC(), Data: []byte(data),
	})
	return err
}

// TestCase22RestartsWithOtherSettings: two nodes whose files differ in the lease's
// TTL, the passes' limits and everything about mailboxes, in the full count also in
// the build, are stopped and killed in turn, and started again, while mail is in
// flight and mail waits for its next try. No mail is lost; the streams' settings are
// what they were at every moment, and nobody makes a consumer; what differs is said
// once by each run, and the fleet's own counts; a node that needs other streams is
// refused and changes nothing (case 22, L7).
func TestCase22RestartsWithOtherSettings(t *testing.T) {
	t.Parallel()
	const seats = 4
	brokers := natstest.R1(t)
	store, url := brokers.Store(0), brokers.Server(0).NodeURL()
	shell, work := fleettest.Outsider(store), fleettest.NewEffects(t, moodyScript)
	before := watchStreams(t, url, store).settings()
	f := startMixedFleet(t, brokers, work.Company(seats+1))
	gone := fleettest.SeatName(seats)
	f.nodes["a"].must(nil, "send", gone, "--id", "warm", "--wait=2m")
	watch := watchStreams(t, url, store) // by now the fleet has created the streams of its level
	f.nodes["a"].must(nil, "company", "apply", work.Company(seats), "--reason", "one seat less")
	f.awaitAbsent("a", gone)
	f.start("b") // no sooner: on a busy machine the duty can move to it, and its grace would then be the recorded one
	sent := map[string]string{}
	send := func(handle, id, data string) {
		t.Helper()
		if err := sendTold(t.Context(), shell, handle, id, data); err != nil {
			t.Fatal(err)
		}
		sent[id] = handle
	}
	if err := sendTold(t.Context(), shell, gone, "kept", `{}`); err != nil {
		t.Fatal(err)
	}

	rounds := fleettest.Depth(2, 4, 24)
	for round := range rounds {
		victim := []string{"a", "b"}[round%2]
		for i := range seats {
			send(fleettest.SeatName(i), fmt.Sprintf("plain-%d-%d", round, i), `{}`)
			send(fleettest.SeatName(i), fmt.Sprintf("fails-%d-%d", round, i), `{"fails":true}`)
			send(fleettest.SeatName(i), fmt.Sprintf("slow-%d-%d", round, i), `{"slow":true}`)
		}
		fleettest.Eventually(t, 30*time.Second, "mail is in flight", func() bool {
			done := work.Done()
			return slices.ContainsFunc([]int{0, 1, 2, 3}, func(i int) bool { return len(done[fmt.Sprintf("slow-%d-%d", round, i)]) > 0 })
		})
		if round%4 == 0 || round%4 == 3 {
			f.nodes[victim].Signal(syscall.SIGTERM)
			<-f.nodes[victim].Done()
		} else {
			f.nodes[victim].Kill()
		}
		if round == 0 { // the other one has the duty meanwhile
			f.nodes["b"].await(20*time.Second, `msg=seat_mailbox_grace_differs .*judged_by=48h0m0s file=1s`)
		}
		if round == rounds/2 {
			work.Write("effects.up", "")
		}
		f.start(victim)
	}

	if fleettest.Full { // the rollout is finished: a newer node claims nothing beside an older (V1)
		f.nodes["b"].Signal(syscall.SIGTERM)
		<-f.nodes["b"].Done()
		f.progs["b"] = f.progs["a"]
		f.start("b")
	}
	fleettest.Eventually(t, time.Minute, "all mail is completed", func() bool {
		for id, handle := range sent {
			if _, ok, err := shell.Completed(t.Context(), handle, id); err != nil || !ok {
				return false
			}
		}
		return true
	})
	count := map[string]int{}
	for _, r := range fleettest.History(t, store, events.StreamWork, events.StreamDead) {
		switch e := r.Event.(type) {
		case events.TurnCompleted:
			count[e.EventID]++
		case events.MailParked:
			t.Errorf("mail %s to %s was parked: %s", e.EventID, e.Handle, e.Reason)
		}
	}
	delayed, done := 0, work.Done()
	for id := range sent {
		if count[id] != 1 || len(done[id]) == 0 {
			t.Errorf("VIOLATION: %s has %d completions and %d effects", id, count[id], len(done[id]))
		}
		if strings.HasPrefix(id, "fails-") && len(done[id]) > 0 && done[id][0].Attempt > 1 {
			delayed++
		}
	}
	if delayed == 0 {
		t.Error("no mail waited for another try while nodes were restarted")
	}
	f.judgeSettings(watch, before, gone)
	fleettest.Audit(t, fleettest.Client(t, f.nodes["a"].url))
}

// judgeSettings looks at what came of the differences.
func (f *mixedFleet) judgeSettings(watch *streamWatch, before map[events.Stream]jetstream.StreamConfig, gone string) {
	t := f.t
	t.Helper()
	if all, most := f.said("b", `msg=lease_ttl_adopted .*fleet=3s file=7s`); all != len(f.runs["b"]) || most != 1 {
		t.Errorf("%d runs said %d times that the fleet's TTL is another, one of them %d times", len(f.runs["b"]), all, most)
	}
	if all, _ := f.said("a", `msg=lease_ttl_adopted `); all != 0 {
		t.Errorf("who has the fleet's TTL said %d times that it adopts one", all)
	}
	if all, most := f.said("b", `msg=seat_mailbox_grace_differs `); all == 0 || most != 1 {
		t.Errorf("its runs said %d times that the grace is another, one of them %d times", all, most)
	}

	// The count can include mail that is not purged yet, and notices to the reflect mailbox, which lost leases can add.
	box := f.awaitAbsent("b", gone)
	if *box.Pending < 1 || time.Until(box.RetiresAt) < 47*time.Hour {
		t.Errorf("the removed seat's mailbox retires at %v with %d pending; want its mail kept for the longer grace", box.RetiresAt, *box.Pending)
	}

	subjects := watch.store.Subjects()
	last, err := watch.store.Stream(events.StreamMail).Last(t.Context(), subjects.Mail(gone, events.Inbox))
	if mail, _ := events.DecodeMail(subjects, last); mail.ID != "kept" {
		t.Errorf("the removed seat's newest mail is %q (%v), want the one that was sent after its removal", mail.ID, err)
	}

	// A file that needs other streams, last: it must not bend them to itself.
	other := append(slices.Clone(f.args["a"]), "--node-id", "c", "--data-dir", t.TempDir(), "--stream-replicas", "3", "--coordination-lease-ttl-seconds", "15")
	p := launch(t, other...)
	if code, text := p.ExitCode(), p.Log.Text(); code == 0 || !strings.Contains(text, "exists with other settings: num_replicas is 1, needed is 3") {
		t.Errorf("a node that needs three replicas ended with %v:\n%s", p.Cmd.ProcessState, text)
	}
	if now := watch.settings(); !reflect.DeepEqual(now, before) || len(watch.heard()) > 0 {
		t.Errorf("changes %q; the streams are\n%+v, were\n%+v", watch.heard(), now, before)
	}
	// And a change would have been heard of.
	f.brokers.Reconfigure(t, broker.Config{Prefix: natstest.Prefix}, events.StreamMail, func(c *jetstream.StreamConfig) { c.MaxMsgSize-- })
	fleettest.Eventually(t, 10*time.Second, "a change is heard of", func() bool { return len(watch.heard()) > 0 })
}
