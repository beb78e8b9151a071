package notify

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	tick        = 500 * time.Millisecond
	rereadEvery = 2 * time.Second // other nodes add to a record when they revoke a link
	marksEvery  = 30 * time.Second
	editRetry   = 5 * time.Second
	passTimeout = 30 * time.Second
	maxPasses   = 16 // people who are served at once
)

var errMoved = errors.New("this node no longer sends notices, or the person's address has changed")

// A courier carries one person's messages. Only one pass uses it at a time.
type courier struct {
	*Service
	person  string
	busy    atomic.Bool
	warning rate.Sometimes

	record Record
	read   time.Time // zero before the first read
	open   map[string]*progress
}

// progress is what this node knows of a message beyond the record.
type progress struct {
	draft *draft    // nil until this node has made or edited the message
	next  time.Time // of the next step
	over  int       // how many waits were over at the last edit
}

// Run sends notices while it is this node's turn to, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var passes sync.WaitGroup
	defer passes.Wait()
	couriers, slots, warning := map[string]*courier{}, make(chan struct{}, maxPasses), rate.Sometimes{Interval: time.Minute}
	for retry.Sleep(ctx, tick) {
		c := s.Company()
		if c.NoticesFrom == "" || !s.Sends(c.NoticesFrom) {
			clear(couriers)
			continue
		}
		brief, cancel := context.WithTimeout(ctx, passTimeout)
		jobs, err := s.Jobs.Summaries(brief)
		if cancel(); err != nil {
			warning.Do(func() { s.warn(ctx, "", err) })
			continue
		}
		waits, before := Waits(c, jobs, utcNow()), couriers
		couriers = map[string]*courier{}
		for _, role := range c.Roles {
			if role.Kind != company.Human {
				continue
			}
			x := before[role.Handle]
			if x == nil {
				x = &courier{Service: s, person: role.Handle, open: map[string]*progress{}, warning: rate.Sometimes{Interval: time.Minute}}
			}
			if couriers[x.person] = x; x.busy.Load() || !x.read.IsZero() && len(x.record.Notices)+len(waits[x.person]) == 0 {
				continue
			}
			x.busy.Store(true)
			passes.Go(func() {
				slots <- struct{}{}
				if err := x.pass(ctx, c, waits[x.person]); err != nil {
					x.warning.Do(func() { s.warn(ctx, x.person, err) })
				}
				<-slots
				x.busy.Store(false)
			})
		}
	}
	return nil
}

func (s *Service) warn(ctx context.Context, person string, err error) {
	if ctx.Err() == nil {
		s.Log.Warn("notices_delayed", "person", person, "err", err)
	}
}

// change is update, and keeps the result.
func (x *courier) change(ctx context.Context, fn func(Record) Record) error {
	r, err := x.update(ctx, x.person, fn)
	if x.read = (time.Time{}); err == nil {
		x.record, x.read = r, time.Now()
	}
	return err
}

// changeNotice changes one message, if the record still has it.
func (x *courier) changeNotice(ctx context.Context, id string, fn func(*events.Notice)) error {
	return x.change(ctx, func(r Record) Record {
		if i := indexOf(r, id); i >= 0 {
			fn(&r.Notices[i])
		}
		return r
	})
}

// pass plans the person's messages, and takes the steps that are due. It makes one edit at most, which comes last.
func (x *courier) pass(ctx context.Context, c company.Company, waits []Wait) (err error) {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	addresses := addressesOf(c, x.person)
	plan := func(r Record) Record { return Plan(r, c.NoticesFrom, addresses, waits, utcNow()) }
	if time.Since(x.read) >= rereadEvery || !reflect.DeepEqual(plan(x.record), x.record) {
		if err := x.change(ctx, plan); err != nil {
			return err
		}
	}
	before := x.open
	x.open = map[string]*progress{}
	var edit events.Notice // the one that has been due for longest
	for _, n := range x.record.Notices {
		if n.Done && n.Message == "" || n.From != c.NoticesFrom || addresses[n.Via] == "" {
			continue
		}
		p := before[n.ID]
		if p == nil {
			p = &progress{}
		}
		if n.Done && countOver(n) != p.over {
			p.next = time.Time{}
		}
		switch x.open[n.ID] = p; {
		case time.Now().Before(p.next):
		case !n.Done:
			err = errors.Join(err, x.send(ctx, c, n, p))
		case edit.ID == "" || p.next.Before(x.open[edit.ID].next):
			edit = n
		}
	}
	if edit.ID != "" {
		err = errors.Join(err, x.edit(ctx, c, edit, x.open[edit.ID]))
	}
	return err
}

func countOver(n events.Notice) int {
	return len(slices.DeleteFunc(slices.Clone(n.Jobs), func(j events.NoticeJob) bool { return j.Over.IsZero() }))
}

// send takes a message one step towards its person.
func (x *courier) send(ctx context.Context, c company.Company, n events.Notice, p *progress) error {
	ch, post := x.post(c, x.person, n.Via, n.ID)
	if p.draft == nil || p.draft.outdated.Load() {
		begun, message, err := x.Outbox.Progress(ctx, post)
		if err != nil {
			return err
		}
		if message != "" {
			return x.sent(ctx, n, message)
		}
		views, err := x.views(ctx, c, x.person, n.Jobs)
		if err != nil {
			return err
		}
		if !worthSending(n.Via, views, begun) {
			return x.sent(ctx, n, "")
		}
		if p.draft, err = x.compose(ctx, c, n, views); err != nil {
			return err
		}
	}
	draft, address := p.draft, addressesOf(c, x.person)[n.Via]
	post.Text, post.Card = draft.text, draft.card
	post.OwedSince = n.At
	post.Current = func(ctx context.Context) error { return x.current(ctx, draft) }
	post.Fence = func() error {
		if now := x.Company(); !x.Sends(n.From) || now.NoticesFrom != n.From || addressesOf(now, x.person)[n.Via] != address {
			return errMoved
		}
		return nil
	}
	if p.next, _ = x.Outbox.Deliver(ctx, ch, post); !p.next.IsZero() { // the outbox logs what it gives up
		return nil
	}
	_, message, err := x.Outbox.Progress(ctx, post)
	if err != nil {
		return err
	}
	p.next = time.Now().Add(marksEvery)
	if n.At.Before(x.Outbox.LostUntil) { // the card may be the lost fleet's, and show a decision that is lost too
		p.draft = nil
		p.next = time.Time{}
	}

	return x.sent(ctx, n, message)
}

func (x *courier) sent(ctx context.Context, n events.Notice, message string) error {
	if message != "" {
		x.Log.Info("notice_sent", "person", x.person, "via", n.Via, "job", n.Jobs[0].Job, "jobs", len(n.Jobs))
	}
	return x.changeNotice(ctx, n.ID, func(n *events.Notice) {
		if n.Done = true; n.Via == company.ViaSlack {
			n.Message = message
		}
	})
}

// edit makes a message in Slack show the outcomes and the marks of now.
func (x *courier) edit(ctx context.Context, c company.Company, n events.Notice, p *progress) error {
	p.next, p.over = time.Now().Add(editRetry), countOver(n)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	x.edits.Store(x, cancel) // before the jobs are read, so that StopEdits misses no edit that has read an erased one
	defer x.edits.Delete(x)
	views, err := x.views(ctx, c, x.person, n.Jobs)
	if err != nil {
		return err
	}
	edited, err := x.compose(ctx, c, n, views)
	if err != nil {
		return err
	}
	final := p.over == len(n.Jobs)
	if p.draft == nil || !reflect.DeepEqual(edited.card, p.draft.card) {
		_, post := x.post(c, x.person, n.Via, n.ID)
		post.Card = edited.card
		gone, err := x.Slack.Edit(ctx, n.Message, post)
		if err != nil && !gone {
			return err
		}
		final = final || gone
	}
	p.draft, p.next = edited, time.Now().Add(marksEvery)
	if !final {
		return nil
	}
	return x.changeNotice(ctx, n.ID, func(n *events.Notice) { n.Message = "" })
}

// StopEdits ends the edits in Slack that are under way, since they may show a job that was just erased. They are made
// again from what is left.
func (s *Service) StopEdits() {
	for _, cancel := range s.edits.Range {
		if cancel, ok := cancel.(context.CancelFunc); ok {
			cancel()
		}
	}
}
