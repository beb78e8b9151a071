package archiver

import (
	"errors"
	"maps"
	"strconv"

	"github.com/seat-tenure/tenure/events"
)

// withheld replaces a text that the archive does not keep.
const withheld = "withheld"

// withhold returns an event as the archive may keep it. No erasure reaches the archive, so it gets nothing that might
// name or quote a customer: no error text, no operator's reason, no id that a sender chose, and no unkeyed digest of one.
func withhold(s events.Subjects, m events.Message) (events.Message, error) {
	if m.Header.Get(events.HeaderReason) != "" {
		m.Header = maps.Clone(m.Header)
		m.Header.Set(events.HeaderReason, withheld)
	}

	r, err := events.Decode(s, m)
	if errors.As(err, new(*events.DecodeError)) {
		// No build will ever read it, so failing would stop the archive for good. The audit reports what is left.
		m.Data = nil
		return m, nil
	}
	if err != nil {
		return events.Message{}, err
	}

	bare := withoutTexts(r.Event)
	if bare == nil {
		return m, nil
	}
	w, err := events.Encode(s, r.Meta, bare)
	m.Subject = w.Subject
	m.Data = w.Data

	return m, err
}

// withoutTexts returns nil for an event that has no such text. TestEveryArchivedTextIsAccountedFor fails when an
// archived event gets a new field that could have one.
func withoutTexts(e events.Event) events.Event {
	switch e := e.(type) {
	case events.LeaseReleased:
		hide(&e.Why)
		return e
	case events.LeaseFenced:
		hide(&e.Reason)
		return e
	case events.NodeRemoved:
		hide(&e.Reason)
		return e
	case events.SeatPaused:
		hide(&e.Reason)
		return e
	case events.SeatResumed:
		hide(&e.Reason)
		return e
	case events.ChainCancelled:
		hide(&e.Reason)
		return e
	case events.SeatUnproven:
		hide(&e.Why)
		return e
	case events.TriggerSkipped:
		hide(&e.EventID, &e.Detail)
		return e
	case events.MailReplayed:
		hideParked(&e.ParkedBody)
		return e
	case events.MailReturned:
		hideParked(&e.ParkedBody)
		return e
	case events.MailDropped:
		hideParked(&e.ParkedBody)
		return e
	case events.IntegrationJudged:
		hide(&e.Why)
		for i := range e.Findings {
			hide(&e.Findings[i].Problem, &e.Findings[i].Fix)
		}
		return e
	case events.ErasureRequested:
		hide(&e.Reason)
		return e
	case events.ErasureFound:
		return events.ErasureFound{ID: e.ID, Work: e.Work, WorkUpTo: e.WorkUpTo, Seats: e.Seats, Counts: e.Counts}
	case events.ErasureCompleted:
		for i := range e.Shared {
			hide(&e.Shared[i])
		}
		return e
	default:
		return nil
	}
}

// hide keeps only whether there was a text.
func hide(texts ...*string) {
	for _, text := range texts {
		if *text != "" {
			*text = withheld
		}
	}
}

// hideParked also replaces the key, which is a digest of the mail's id, by one that tells the same mails apart.
func hideParked(b *events.ParkedBody) {
	hide(&b.EventID, &b.Reason)
	b.Key = events.Digest(strconv.FormatUint(b.DeadSeq, 10))
}
