package erasure

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Gone stands for a text that was masked.
const Gone = "erased"

// A Mark says up to where the records of one mail, chain, position or seat are an erased customer's. The zero Mark
// says that no erasure has named it.
type Mark struct {
	Fleet uint64    `json:"fleet"` // the position of the newest event that names it
	Work  uint64    `json:"work,omitempty"`
	At    time.Time `json:"at"`
}

// Join returns the mark that covers both.
func (m Mark) Join(other Mark) Mark {
	if other.Fleet > m.Fleet {
		m.Fleet, m.At = other.Fleet, other.At
	}
	m.Work = max(m.Work, other.Work)
	return m
}

// coversPost reports whether the step of a post is masked. One that was written during the erasure may be stored long after it.
func (m Mark) coversPost(r events.Recorded) bool {
	const stoppedWithin = time.Minute

	written := r.Meta.Time
	return r.Seq <= m.Work || m.Fleet > 0 && !written.IsZero() && written.Before(m.At.Add(stoppedWithin))
}

// The prefixes of marks' keys.
const (
	ofMail    = "mail/"
	ofChain   = "chain/"
	ofWaiting = "waiting/"
	ofParked  = "parked/"
	ofSeat    = "seat/"
)

func at(prefix string, position uint64) string { return prefix + strconv.FormatUint(position, 10) }

// Marks has marks by their keys.
type Marks map[string]Mark

// Add adds what an erasure-found names, and ignores other events.
func (ms Marks) Add(r events.Recorded) {
	e, _ := r.Event.(events.ErasureFound)
	add := func(key string) {
		ms[key] = ms[key].Join(Mark{Fleet: r.Seq, Work: e.WorkUpTo, At: r.At.Round(0).UTC()})
	}
	for prefix, names := range map[string][]string{ofMail: e.Mail, ofChain: e.Chains, ofSeat: e.Seats} {
		for _, name := range names {
			add(prefix + name)
		}
	}
	for prefix, positions := range map[string][]uint64{ofWaiting: e.Waiting, ofParked: e.Parked} {
		for _, position := range positions {
			add(at(prefix, position))
		}
	}
}

// Mask returns the mask of these marks, and of those that are added later.
func (ms Marks) Mask() Mask { return func(key string) Mark { return ms[key] } }

// A Mask hides what erasures cannot remove, because its stream allows no deletion (docs/design/history.md). It looks up
// a mark by its key. Views, answers, exports and backups all apply this one rule.
type Mask func(key string) Mark

func (m Mask) mail(handle, id string) Mark { return m(ofMail + events.MailToken(handle, id)) }

// EverNamed reports whether an erasure has ever named the seat's mail with that id.
func (m Mask) EverNamed(handle, id string) bool { return m.mail(handle, id).Fleet > 0 }

// Parked reports whether the mail at that position of DEAD is erased.
func (m Mask) Parked(position uint64) bool { return m(at(ofParked, position)).Fleet > 0 }

// Completion returns the completion at that position of WORK as it may be shown.
func (m Mask) Completion(e events.TurnCompleted, position uint64) (_ events.TurnCompleted, masked bool) {
	mail := func(id string) bool { return position <= m.mail(e.Handle, id).Work }
	chain := func(chain string) bool { return m(ofChain+events.ChainToken(chain)).Fleet > 0 }
	if !mail(e.EventID) && !slices.ContainsFunc(e.EventIDs, mail) && (e.Detail == nil || !slices.ContainsFunc(e.Detail.Chains, chain)) {
		return e, false
	}
	return Bare(e), true
}

// Bare returns a completion as it is masked. It copies the fields that hold nothing of a customer, so that a new field
// is hidden until it is listed here.
func Bare(e events.TurnCompleted) events.TurnCompleted {
	bare := events.TurnCompleted{
		Handle: e.Handle, EventID: e.EventID, EventIDs: e.EventIDs, WorkKey: e.WorkKey, Epoch: e.Epoch, Owner: e.Owner,
		Outcome: e.Outcome, Attempts: e.Attempts, Next: e.Next, Erased: true,
		Digests: events.MailDigests{Owner: e.Digests.Owner}, // or another's mail with the id would pass for a repeat
	}
	if d := e.Detail; d != nil {
		bare.Detail = &events.TurnDetail{Chains: d.Chains, Root: d.Root, Type: d.Type, Began: d.Began, Usage: d.Usage, Retries: slices.Clone(d.Retries)}
		for i := range d.Retries {
			bare.Detail.Retries[i].Why = ""
		}
	}
	return bare
}

// Cursor returns a seat's cursor without the error texts about erased mail. Nothing says whose the mail of a settled
// failure was, so that text goes if the seat had something erased since.
func (m Mask) Cursor(handle string, c events.CursorSnapshot) (_ events.CursorSnapshot, masked bool) {
	erased := func(seq uint64) bool {
		_, open := slices.BinarySearchFunc(c.Open, seq, func(o events.OpenMail, seq uint64) int { return cmp.Compare(o.Seq, seq) })
		if waiting := m(at(ofWaiting, seq)).Fleet > 0; waiting || open {
			return waiting
		}
		seat := m(ofSeat + handle)
		return seat.Fleet > 0 && !c.Failed.At.After(seat.At)
	}
	for i, t := range c.Tried {
		if t.Why != "" && erased(t.Seq) {
			if !masked {
				c.Tried, masked = slices.Clone(c.Tried), true
			}
			c.Tried[i].Why = Gone
		}
	}
	if c.Failed.Why != "" && slices.ContainsFunc(c.Failed.Seqs, erased) {
		c.Failed.Why, masked = Gone, true
	}
	return c, masked
}

// Event returns r as it may be shown.
func (m Mask) Event(r events.Recorded) (_ events.Recorded, masked bool) {
	was := r
	switch e := r.Event.(type) {
	case events.TurnCompleted:
		r.Event, masked = m.Completion(e, r.Seq)
	case events.ReplyAttempted:
		masked = m.mail(e.Handle, e.EventID).coversPost(r)
		e.To = Gone
		r.Event = e
	case events.ReplyPosted:
		masked = m.mail(e.Handle, e.EventID).coversPost(r)
		e.To, e.Message, e.Why = Gone, hide(e.Message), hide(e.Why)
		r.Event = e
	case events.TriggerSkipped:
		masked = r.Seq < m.mail(e.Handle, e.EventID).Fleet
		e.Detail = hide(e.Detail)
		r.Event = e
	case events.ParkedEvent:
		b := e.Parked()
		masked = r.Seq < m.mail(b.Handle, b.EventID).Fleet || m.Parked(b.DeadSeq)
		b.Reason, r.Meta.Reason = Gone, hide(r.Meta.Reason)
		r.Event = withParked(e, b)
	case events.CursorEvent:
		handle, _, c := e.Cursor()
		c, masked = m.Cursor(handle, c)
		r.Event = withCursor(e, c)
	default:
	}
	if !masked {
		return was, false
	}
	return r, true
}

// hide keeps whether there was a text.
func hide(text string) string {
	if text == "" {
		return ""
	}
	return Gone
}

func withParked(e events.ParkedEvent, b events.ParkedBody) events.Event {
	switch e := e.(type) {
	case events.MailReplayed:
		return events.MailReplayed{ParkedBody: b}
	case events.MailReturned:
		return events.MailReturned{ParkedBody: b, MailSeq: e.MailSeq}
	default:
		return events.MailDropped{ParkedBody: b}
	}
}

func withCursor(e events.CursorEvent, c events.CursorSnapshot) events.Event {
	with := func(b events.CursorBody) events.CursorBody { b.CursorSnapshot = c; return b }
	switch e := e.(type) {
	case events.CursorOpened:
		return events.CursorOpened{CursorBody: with(e.CursorBody)}
	case events.CursorAttempted:
		return events.CursorAttempted{CursorBody: with(e.CursorBody)}
	case events.CursorSettled:
		return events.CursorSettled{CursorBody: with(e.CursorBody)}
	case events.CursorHeld:
		return events.CursorHeld{CursorBody: with(e.CursorBody)}
	case events.CursorFreed:
		return events.CursorFreed{CursorBody: with(e.CursorBody)}
	case events.CursorRetired:
		e.CursorBody = with(e.CursorBody)
		return e
	default: // a new cursor has tried nothing
		return e
	}
}

// Maskable reports whether a mask may change events of that name. Readers need no marks for the others.
func Maskable(name string) bool {
	switch name {
	case "turn-trigger-skipped", "mail-replayed", "mail-returned", "mail-dropped":
		return true
	}
	st := events.StreamOf(name)
	return st == events.StreamWork || st == events.StreamCursor
}

// Message returns a stored message as it may be exported. One that is not masked, or is no event that this build can
// read, keeps its bytes.
func (m Mask) Message(s events.Subjects, msg events.Message) (events.Message, error) {
	name := msg.Header.Get(events.HeaderType)
	if !Maskable(name) || events.StreamOf(name) != msg.Stream { // senders choose the type of their mail
		return msg, nil
	}
	r, _ := events.Decode(s, msg)
	r, masked := m.Event(r)
	if !masked {
		return msg, nil
	}
	w, err := events.Encode(s, r.Meta, r.Event)
	if msg.Data = w.Data; r.Meta.Reason != "" {
		msg.Header = maps.Clone(msg.Header)
		msg.Header.Set(events.HeaderReason, r.Meta.Reason)
	}
	return msg, err
}
