package e2e_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// sendOver sends so many mails to the seats, evenly over a time, in the background.
// wait returns the seat of each by event id.
func sendOver(t *testing.T, shell *commands.Shell, mails, seats int, over time.Duration) (wait func() map[string]string) {
	t.Helper()
	sent := make(map[string]string, mails)
	ids := make(chan int)
	var sending sync.WaitGroup
	for i := range mails {
		sent[fmt.Sprintf("m-%05d", i)] = fleettest.SeatName(rand.IntN(seats))
	}
	for range 8 {
		sending.Go(func() {
			for i := range ids {
				id := fmt.Sprintf("m-%05d", i)
				m := events.Mail{
					Handle: sent[id], Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now().UTC(),
					Data: fmt.Appendf(nil, `{"slow":%v}`, i%5 == 0),
				}
				if _, err := shell.Send(t.Context(), m); err != nil {
					t.Errorf("send %s: %v", id, err)
				}
			}
		})
	}
	sending.Go(func() {
		defer close(ids)
		began := time.Now()
		for i := range mails {
			<-time.After(time.Until(began.Add(over * time.Duration(i) / time.Duration(mails))))
			ids <- i
		}
	})
	t.Cleanup(sending.Wait)
	return func() map[string]string { sending.Wait(); return sent }
}

// TestMailUnderChaos: mail to many seats on three nodes that are killed and
// restarted, stopped past their TTL and resumed, drained and let in again, at
// random. Its work is an effect outside. Afterwards the effect of each piece of
// mail is there once; or twice, where a node was killed or stopped between effect
// and ledger, and then it is reported. None is lost, none is parked, none is
// pending three TTLs after the last fault plus what the machine needs for it (at
// full count: its backlog too), and the history audits clean (D3, D4, K1, U2, W1).
func TestMailUnderChaos(t *testing.T) {
	if !fleettest.Full { // which looks at how long things take
		t.Parallel()
	}
	const nodes = 3
	seats, mails, over := fleettest.Depth(9, 24, 200), fleettest.Depth(40, 100, 10_000), time.Duration(fleettest.Depth(4, 8, 60))*time.Second
	seed := rand.Uint64()
	if given := os.Getenv("TENURE_SEED"); given != "" {
		seed, _ = strconv.ParseUint(given, 10, 64)
	}
	t.Logf("TENURE_SEED=%d", seed)
	brokers := natstest.R1(t)
	work := fleettest.NewEffects(t, fleettest.EffectScript)
	f := startChaosFleet(t, seed, nodes, seats, brokers.Server(0).NodeURL(), work.Company(seats))
	store := brokers.Store(0)
	shell := fleettest.Outsider(store)

	wait := sendOver(t, shell, mails, seats, over)
	for end := time.Now().Add(over); time.Now().Before(end); {
		<-time.After(time.Duration(300+f.rng.IntN(700)) * time.Millisecond)
		f.disturb()
	}
	sent := wait()
	last := f.heal()
	backlog, pace := backlogOf(t, store, mails, over)
	settled := f.awaitSettled(sent, shell, store)
	t.Logf("%d mails, %v; nothing was pending %v after the last fault; at the start all seats were attached in %v",
		len(sent), f.done, settled.Sub(last), f.first)
	// A fleet may have lost every seat by then. This TTL is so short that how fast the
	// machine is counts as much: what is in the way of the first seats is in the way of
	// all that comes later, with the mail of a minute on top. Well below this is usual.
	// A program a turn is more than two processors can start: what is left is worked off
	// at the pace there was under the faults, and none of it stands still.
	limit := 3*f.ttl + 9*f.first + pace
	t.Logf("%d mails were not done when the last fault was over: %v at the pace of before", backlog, pace)
	if fleettest.Full && settled.Sub(last) > limit { // else the machine has other tests to run
		t.Errorf("mail was pending %v after the last fault, want at most %v", settled.Sub(last), limit)
	}
	tenures, overlaps := fleettest.Tenures(fleettest.History(t, store, events.StreamFleet), f.ttl)
	for _, overlap := range overlaps {
		t.Errorf("VIOLATION: %s", overlap)
	}
	f.checkCrashes(tenures)
	j := chaosJudge{f: f, tenures: tenures, effects: work.Done(), reported: f.reported(), done: map[string][]events.TurnCompleted{}}
	for _, r := range fleettest.History(t, store, events.StreamWork, events.StreamDead) {
		switch e := r.Event.(type) {
		case events.TurnCompleted:
			j.done[e.EventID] = append(j.done[e.EventID], e)
		case events.MailParked:
			t.Errorf("mail %s to %s was parked: %s", e.EventID, e.Handle, e.Reason)
		}
	}
	repeated := 0
	for id, handle := range sent {
		j.judge(id, handle)
		if len(j.effects[id]) > 1 {
			repeated++
		}
	}
	t.Logf("%d effects came twice, each between effect and ledger of a node that was killed or stopped", repeated)
	fleettest.Audit(t, fleettest.Client(t, f.nodes[0].p.url))
}

// backlogOf is how many of the mails have no completion yet, and how long they take
// at the pace at which the others were completed.
func backlogOf(t *testing.T, store broker.Store, mails int, over time.Duration) (left int, takes time.Duration) {
	t.Helper()
	done, err := store.Stream(events.StreamWork).Subjects(t.Context(), store.Subjects().Completions())
	if err != nil {
		t.Fatal(err)
	}
	left = mails - len(done)
	return left, over * time.Duration(left) / time.Duration(max(len(done), 1))
}

// awaitSettled waits until all mail is completed and none is pending, and returns
// when that was seen. It gives up once nothing has been done for long.
func (f *chaosFleet) awaitSettled(sent map[string]string, shell *commands.Shell, store broker.Store) time.Time {
	f.t.Helper()
	left := make(map[string]string, len(sent))
	for id, handle := range sent {
		left[id] = handle
	}
	for least, since := math.MaxInt, time.Now(); ; {
		for id, handle := range left {
			if _, ok, err := shell.Completed(f.t.Context(), handle, id); err == nil && ok {
				delete(left, id)
			} else if len(left) < 20 {
				continue
			} else {
				break
			}
		}
		pending := 0
		if len(left) == 0 {
			if pending = pendingMail(f.t, store); pending == 0 {
				return time.Now()
			}
		}
		if now := len(left) + pending; now < least {
			least, since = now, time.Now()
		}
		if limit := fleettest.Patiently(20 * time.Second); time.Since(since) > limit {
			f.t.Fatalf("%d mails have no completion and %d are pending, as many as %v ago: %v", len(left), pending, limit, left)
		}
		<-time.After(50 * time.Millisecond)
	}
}

// pendingMail counts the mail that is kept. It leaves out the reflect mailboxes: what a node sends there when it
// loses a seat waits until the seat has been idle for a minute (M9).
func pendingMail(t *testing.T, store broker.Store) (n int) {
	t.Helper()
	for _, box := range []events.Mailbox{events.Inbox, events.Control} {
		counts, err := broker.NewMailboxes(store).Waiting(t.Context(), box)
		if err != nil {
			t.Logf("count the mail in %s: %v", box, err)
			n++ // unknown is not empty
		}
		for _, count := range counts {
			n += int(count)
		}
	}
	return n
}

// checkCrashes checks that a restart cut a tenure short only if its node had been killed.
func (f *chaosFleet) checkCrashes(tenures map[string][]*fleettest.Tenure) {
	f.t.Helper()
	faults := map[string][]nodeFault{}
	for _, n := range f.nodes {
		faults[n.id] = n.faults
	}
	for handle, all := range tenures {
		for _, span := range all {
			// A claim that was on its way may be stored just after the kill.
			killed := func(x nodeFault) bool {
				return x.killed && x.to.Add(time.Second).After(span.Claimed) && x.from.Before(span.Superseded)
			}
			if span.Crashed && !slices.ContainsFunc(faults[span.Owner.NodeID()], killed) {
				f.t.Errorf("VIOLATION: %s was taken from %s as after a crash, but that process was not killed", handle, span.Owner)
			}
		}
	}
}

var rerunLine = regexp.MustCompile(`msg=turn_rerun_after_unfinished_attempt .*event=(\S+)`)

// reported are the events whose work was logged as run again.
func (f *chaosFleet) reported() map[string]bool {
	all := map[string]bool{}
	for _, n := range f.nodes {
		for _, log := range n.logs {
			lines, _ := log.From(0)
			for _, line := range lines {
				if m := rerunLine.FindStringSubmatch(line); m != nil {
					all[m[1]] = true
				}
			}
		}
	}
	return all
}

// chaosJudge says what may have become of a piece of mail.
type chaosJudge struct {
	f        *chaosFleet
	tenures  map[string][]*fleettest.Tenure
	effects  map[string][]fleettest.Effect
	done     map[string][]events.TurnCompleted
	reported map[string]bool
}

func (j *chaosJudge) judge(id, handle string) {
	t, all, done := j.f.t, j.effects[id], j.done[id]
	if len(done) != 1 {
		t.Errorf("VIOLATION: %s to %s has %d completions", id, handle, len(done))
		return
	}
	slices.SortFunc(all, func(a, b fleettest.Effect) int { return int(a.Epoch) - int(b.Epoch) })
	if len(all) == 0 {
		t.Errorf("VIOLATION: %s to %s is completed, and its effect is not there: %+v", id, handle, done[0])
		return
	}
	for i, e := range all[1:] {
		before := all[i]
		switch {
		case e.WorkKey != before.WorkKey:
			t.Errorf("VIOLATION: %s has two work keys: %+v", id, all)
		case e.Epoch == before.Epoch:
			t.Errorf("VIOLATION: %s was done twice in one tenure: %+v", id, all)
		case !j.cut(handle, before.Epoch):
			t.Errorf("VIOLATION: %s was done again after a tenure in which its node was neither killed nor stopped: %+v", id, all)
		case !j.reported[id]:
			t.Errorf("VIOLATION: %s was done again, and nobody logged it: %+v", id, all)
		}
	}
	// A node that goes on after its time may still write what it had done: then the
	// completion is the earlier tenure's.
	if last := all[len(all)-1]; len(all) > 1 && done[0].Attempts < 2 && done[0].Epoch == last.Epoch {
		t.Errorf("VIOLATION: %s was done %d times, and its completion says %d attempts", id, len(all), done[0].Attempts)
	}
	if len(all) > 2 {
		t.Logf("%s was cut between effect and ledger %d times: %+v", id, len(all)-1, all)
	}
}

// cut says whether the node of that tenure was killed or stopped in it.
func (j *chaosJudge) cut(handle string, epoch uint64) bool {
	known := j.tenures[handle]
	if epoch < 1 || epoch > uint64(len(known)) {
		j.f.t.Errorf("VIOLATION: an effect of %s at epoch %d, of %d", handle, epoch, len(known))
		return false
	}
	span := known[epoch-1]
	for _, n := range j.f.nodes {
		if n.id == span.Owner.NodeID() {
			return n.struckIn(span.Claimed, span.Superseded)
		}
	}
	return false
}
