package duty

import (
	"context"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

const (
	// maxDiscovered bounds what one sweep registers; the next one goes on.
	maxDiscovered = 1000
	// maxStrange bounds the mailboxes that are registered at a time for handles that no
	// company ever had. Anybody who may send mail can make up a million of them.
	maxStrange = 16
)

// discover registers mailboxes that only the broker knows of (R3): mail is kept
// for a handle whose mailbox no node registered, or was sent after it was
// retired. The sweep that finds one stamps it absent. That the listing fails, or
// a registration does, postpones the discovery only. Of the handles that the company never
// had, it registers a few and leaves the rest to strangers.
func (m *Mailboxes) discover(ctx context.Context, roster Roster, boxes map[string]mailbox) {
	mailed, err := m.deps.Fleet.Mailed(ctx)
	var had map[string]bool
	if err == nil {
		had, err = m.deps.Fleet.Had(ctx)
	}
	if err != nil {
		m.log.Warn(logNotDiscovered, keyErr, err)
		return
	}
	for handle := range roster.Agents {
		had[handle] = true // the view may not have it yet
	}
	room, found := maxStrange, 0
	for handle, b := range boxes {
		if b.kept() && !had[handle] {
			room--
		}
	}
	var strange []string
	for _, handle := range slices.Sorted(maps.Keys(mailed.Handles)) {
		b := boxes[handle]
		if b.kept() {
			continue
		}
		if !had[handle] {
			if room <= 0 || events.ValidHandle(handle) != nil {
				strange = append(strange, handle)
				continue
			}
			room--
		}
		if found++; found > maxDiscovered || ctx.Err() != nil {
			continue
		}
		agent, listed := roster.Agents[handle]
		if !listed {
			agent = m.deps.Fleet.AgentID(roster.Company, handle)
		}
		if err := m.deps.Boxes.Register(ctx, handle, agent); err != nil {
			m.log.Warn(logUnregistered, keySeat, handle, keyErr, err)
			continue
		}
		if !listed {
			m.log.Info(logDiscovered, keySeat, handle)
		}
		b.record = aggregates.Mailbox{State: aggregates.MailboxRegistered, AgentID: agent}
		boxes[handle] = b
	}
	m.strangers(ctx, roster, strange, mailed)
}

// kept says whether the mailbox has a record that is not at its end.
func (b mailbox) kept() bool {
	return b.record.State == aggregates.MailboxRegistered || b.record.State == aggregates.MailboxRetiring
}
