package notify

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// A draft is the content of a message. The outbox may retry for a day, so it sends a draft only while the record of each
// of its jobs is the one that it was made from. Only outdated ever changes.
type draft struct {
	text     string        // of an e-mail
	card     *channel.Card // of a message in Slack
	views    []View
	outdated atomic.Bool
}

// worthSending reports whether a message is to be sent. begun says that a node has made an attempt at it.
//
// If all its waits ended while the channel failed, the message tells of the outcomes. That also leads to a card that may
// have arrived, whose buttons and text must be replaced.
func worthSending(via string, views []View, begun bool) bool {
	switch {
	case countWaiting(views) > 0:
		return true
	case via == company.ViaSlack:
		return begun
	}
	return begun && slices.ContainsFunc(views, func(v View) bool { return v.Outcome != gone })
}

// compose makes the content of a message. The digests of its links are stored before anybody has the links.
func (x *courier) compose(ctx context.Context, c company.Company, n events.Notice, views []View) (*draft, error) {
	if n.Via == company.ViaSlack {
		return &draft{card: new(Card(n.ID, views)), views: views}, nil
	}
	if c.URL == "" || !slices.ContainsFunc(views, View.decidable) {
		return &draft{text: Letter(views, nil), views: views}, nil
	}
	person, _ := c.Role(x.person)
	urls, made := make([]string, len(views)), map[int]events.NoticeLink{}
	for i := range views {
		views[i].Renewed = n.Again
		if views[i].Conversation == nil {
			t := links.New(x.person)
			urls[i], made[i] = c.URL+links.Path+string(t), events.NoticeLink{Name: t.Name(), Proof: t.Proof(person.Email)}
		}
	}
	err := x.changeNotice(ctx, n.ID, func(n *events.Notice) {
		for i, link := range made {
			kept := n.Jobs[i].Links
			n.Jobs[i].Links = append(kept[max(0, len(kept)-maxLinks+1):], link)
		}
	})
	if err != nil {
		return nil, err
	}
	return &draft{text: Letter(views, urls), views: views}, nil
}

// current implements channel.Post.Current. It reads from the leader, so it also stops a node that has missed an erasure.
func (x *courier) current(ctx context.Context, d *draft) error {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	for _, v := range d.views {
		j, err := x.Service.record(ctx, v.NoticeJob)
		if err != nil {
			return err
		}
		if j.Change != v.change || outcomeOf(x.Company(), x.person, v.NoticeJob, j) != v.Outcome {
			d.outdated.Store(true)
			return channel.ErrOutdated
		}
	}
	return nil
}
