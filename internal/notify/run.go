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

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/links"
	"github.com/seat-tenure/tenure/internal/retry"
)

const (
	tick        = 500 * time.Millisecond
	rereadEvery = 2 * time.Second // other nodes add to a record when they revoke a link
	marksEvery  = 30 * time.Second
	editRetry   = 5 * time.Second
	passTimeout = 30 * time.Second
	maxPasses   = 16 // people who are served at once
)

var errMoved = errors.New("this node no longer sends notices")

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
	post channel.Post // with its content, once this node has made or edited it
	next time.Time    // of the next step
	over int          // how many waits were over at the last edit
}

// Run sends notices while this node holds the seat notices_from, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var passes sync.WaitGroup
	defer passes.Wait()
	couriers, slots, warning := map[string]*courier{}, make(chan struct{}, maxPasses), rate.Sometimes{Interval: time.Minute}
	for retry.Sleep(ctx, tick) {
		c := s.Company()
		if c.NoticesFrom == "" || !s.Holds(c.NoticesFrom) {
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
	channels := c.ChannelsOf(x.person)
	plan := func(r Record) Record { return Plan(r, c.NoticesFrom, channels, waits, utcNow()) }
	if time.Since(x.read) >= rereadEvery || !reflect.DeepEqual(plan(x.record), x.record) {
		if err := x.change(ctx, plan); err != nil {
			return err
		}
	}
	before := x.open
	x.open = map[string]*progress{}
	var edit events.Notice // the one that has been due for longest
	for _, n := range x.record.Notices {
		if n.Done && n.Message == "" || n.From != c.NoticesFrom || !slices.Contains(channels, n.Via) {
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
	if p.post.ID == "" {
		begun, message, err := x.Outbox.Progress(ctx, post)
		if err != nil {
			return err
		}
		if message != "" || !begun && countOver(n) == len(n.Jobs) { // it has arrived, or is not worth sending
			return x.sent(ctx, n, message)
		}
		if err := x.compose(ctx, c, n, &post); err != nil {
			return err
		}
		p.post = post
	}
	post.Text, post.Card = p.post.Text, p.post.Card
	post.Fence = func() error {
		if !x.Holds(n.From) || x.Company().NoticesFrom != n.From {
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

// compose gives a post its content. The digests of its links are stored before anybody has the links.
func (x *courier) compose(ctx context.Context, c company.Company, n events.Notice, post *channel.Post) error {
	views, err := x.views(ctx, c, x.person, n.Jobs)
	if err != nil {
		return err
	}
	if n.Via == company.ViaSlack {
		post.Card = new(Card(n.ID, views))
		return nil
	}
	if c.URL == "" {
		post.Text = Letter(views, nil)
		return nil
	}
	person, _ := c.Role(x.person)
	var urls []string
	var made []events.NoticeLink
	for i := range views {
		views[i].Renewed = n.Again
		t := links.New(x.person)
		urls, made = append(urls, c.URL+links.Path+string(t)), append(made, events.NoticeLink{Name: t.Name(), Proof: t.Proof(person.Email)})
	}
	post.Text = Letter(views, urls)
	return x.changeNotice(ctx, n.ID, func(n *events.Notice) {
		for i := range n.Jobs {
			kept := n.Jobs[i].Links
			n.Jobs[i].Links = append(kept[max(0, len(kept)-maxLinks+1):], made[i])
		}
	})
}

// edit makes a message in Slack show the outcomes and the marks of now.
func (x *courier) edit(ctx context.Context, c company.Company, n events.Notice, p *progress) error {
	p.next, p.over = time.Now().Add(editRetry), countOver(n)
	_, post := x.post(c, x.person, n.Via, n.ID)
	if err := x.compose(ctx, c, n, &post); err != nil {
		return err
	}
	final := p.over == len(n.Jobs)
	if !reflect.DeepEqual(post.Card, p.post.Card) {
		gone, err := x.Slack.Edit(ctx, n.Message, post)
		if err != nil && !gone {
			return err
		}
		final = final || gone
	}
	if p.post, p.next = post, time.Now().Add(marksEvery); !final {
		return nil
	}
	return x.changeNotice(ctx, n.ID, func(n *events.Notice) { n.Message = "" })
}
