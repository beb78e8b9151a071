package hosts_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	mailEvery    = time.Second           // for each seat
	attemptLimit = 2 * time.Second       // after which a sender tries the next host
	attemptPause = 20 * time.Millisecond // most hosts refuse at once, since they run no node
)

// A letter is one mail. Its id is its idempotency key.
type letter struct {
	id, seat     string
	firstAttempt time.Time
}

// mail has one sender for each seat.
type mail struct {
	stop func() // returns when the senders have ended

	mu           sync.Mutex
	acknowledged []letter
}

func (m *mail) letters() []letter {
	m.mu.Lock()
	defer m.mu.Unlock()

	return slices.Clone(m.acknowledged)
}

// keepSending sends mail until it is stopped or the test ends. The senders are not told which nodes run.
func (f *fleet) keepSending() *mail {
	ctx, cancel := context.WithCancel(f.T.Context())
	var senders sync.WaitGroup
	m := &mail{stop: func() {
		cancel()
		senders.Wait()
	}}
	f.T.Cleanup(m.stop)

	hosts := slices.Collect(maps.Values(f.hosts))
	for _, seat := range seats {
		senders.Go(func() { m.sendTo(ctx, seat, hosts) })
	}

	return m
}

// sendTo gives each letter to the next host, and repeats it with the following ones until one acknowledges it.
func (m *mail) sendTo(ctx context.Context, seat string, hosts []*host) {
	for n := 0; retry.Sleep(ctx, mailEvery); n++ {
		l := letter{id: fmt.Sprint(seat, "-", n), seat: seat, firstAttempt: time.Now()}
		for i := n; l.send(ctx, hosts[i%len(hosts)].api.Load()) != nil; i++ {
			if !retry.Sleep(ctx, attemptPause) {
				return
			}
		}

		m.mu.Lock()
		m.acknowledged = append(m.acknowledged, l)
		m.mu.Unlock()
	}
}

func (l letter) send(ctx context.Context, api *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, attemptLimit)
	defer cancel()

	const send = `mutation($seat: ID!, $id: ID!) { sendMessage(handle: $seat, type: "task_assigned", data: {}, id: $id) { id } }`
	_, err := client.Ask[any](ctx, api, send, map[string]any{"seat": l.seat, "id": l.id})

	return err
}

// firstRuns returns when each mail first began a turn that ran to its end.
func firstRuns(turns []turn) map[string]time.Time {
	ran := map[string]time.Time{}
	for _, t := range slices.Backward(turns) {
		for _, e := range t.Events {
			ran[e.ID] = t.Began
		}
	}

	return ran
}

// awaitMail waits until every seat has run a mail that is sent from now on.
func (f *fleet) awaitMail() {
	f.T.Helper()
	since := time.Now()
	f.await("mail goes on", func() error {
		ran := firstRuns(f.turns())
		letters := f.mail.letters()
		for _, seat := range seats {
			served := func(l letter) bool { return l.seat == seat && l.firstAttempt.After(since) && !ran[l.id].IsZero() }
			if !slices.ContainsFunc(letters, served) {
				return fmt.Errorf("%s has run no new mail", seat)
			}
		}

		return nil
	})
}

// job does one of the operator's jobs, and logs the longest time from a mail's first attempt to its run.
func (f *fleet) job(name string, do func()) {
	f.T.Helper()
	began := time.Now()
	do()
	f.awaitMail()
	f.hasKilled = false

	var longest time.Duration
	ran := firstRuns(f.turns())
	for _, l := range f.mail.letters() {
		if ran[l.id].After(began) {
			longest = max(longest, ran[l.id].Sub(l.firstAttempt))
		}
	}
	f.T.Logf("job %q took %.0f s, and the longest wait of a seat was %.1f s", name, time.Since(began).Seconds(), longest.Seconds())
}

// checkMail stops the senders, and compares what they were told with what the agents have noted.
func (f *fleet) checkMail() {
	f.mail.stop()
	letters := f.mail.letters()
	f.await(fmt.Sprintf("all %d acknowledged mails have run", len(letters)), func() error { return checkAllRan(letters, f.turns()) })

	if err := checkEpochs(f.turns()); err != nil {
		f.T.Error(err)
	}
}

func checkAllRan(acknowledged []letter, turns []turn) error {
	ran := firstRuns(turns)
	if i := slices.IndexFunc(acknowledged, func(l letter) bool { return ran[l.id].IsZero() }); i >= 0 {
		return fmt.Errorf("%+v has not run", acknowledged[i])
	}

	return nil
}

func TestCheckAllRanCanFail(t *testing.T) {
	turns := []turn{{Events: []struct{ ID string }{{"sent"}}, Began: time.Unix(1, 0)}}
	if err := checkAllRan([]letter{{id: "sent"}}, turns); err != nil {
		t.Error(err)
	}
	if checkAllRan([]letter{{id: "sent"}, {id: "never sent"}}, turns) == nil {
		t.Error("a lost mail has passed")
	}
}
