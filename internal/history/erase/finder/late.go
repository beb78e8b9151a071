package finder

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// searchAgainAfter says when a complete erasure looks for late writes. A write that got no answer is sent again, and its
// first copy can reach the broker after the second was erased. No fence stops that copy if it creates its subject.
var searchAgainAfter = [...]time.Duration{time.Minute, time.Hour}

// Aftercare is the fold of an erasure's events from its completion on. Its times are those of the writers, because a
// restore does not keep the broker's.
type Aftercare struct {
	Completed time.Time
	Searched  time.Time // when the newest search for late writes ended
	Removing  bool      // late writes were found, and nodes may still have copies of them
}

// Evolve returns the aftercare after an event of the erasure.
func (a Aftercare) Evolve(r events.Recorded) Aftercare {
	switch e := r.Event.(type) {
	case events.ErasureCompleted:
		a.Completed = r.Meta.Time
	case events.ErasureFound:
		if len(e.Seats) == 0 {
			return a.SearchedAt(r.Meta.Time)
		}
		a.Removing = true
	default:
	}
	return a
}

// SearchedAt returns the aftercare after a search that ended then.
func (a Aftercare) SearchedAt(end time.Time) Aftercare {
	a.Removing = false
	if end.After(a.Searched) {
		a.Searched = end
	}
	return a
}

// Next returns when the next search is due. One search is enough for all that were due before it.
func (a Aftercare) Next() (due time.Time, owed bool) {
	if a.Removing {
		return a.Completed, true
	}
	for _, delay := range searchAgainAfter {
		if due := a.Completed.Add(delay); a.Searched.Before(due) {
			return due, true
		}
	}
	return time.Time{}, false
}

// OnlyLateWrites makes this a search for what was stored late for the work that an erasure has recorded. The customer may
// have come back since that was completed, so her name no longer makes a message hers. Call it before Add.
func (s *Search) OnlyLateWrites(completed time.Time) {
	s.late = true
	s.completed = completed
	s.reused = map[link]bool{}
}

// spares reports whether a message is new, although it may have links that the erasure has recorded. Conversations, ids of
// mail and keys of rows can be used again. Chains cannot, so work in a new chain also shows which links are no longer hers.
func (s *Search) spares(t Trace) bool {
	// A former holder may store steps of an erased job that is in another's chain. If its key is used again, the new job shows that.
	ofLaunch := t.Stream == events.StreamTurns && t.byTurn != ""
	if !s.late || ofLaunch || t.made().Before(s.completed) {
		return false
	}
	if len(t.Chains) == 0 {
		return t.reusable
	}
	if len(s.chainsOf(&candidate{Trace: t})) > 0 {
		return false
	}

	s.reused[threadLink(t.Seat, t.Conversation)] = true
	for _, id := range t.Mail {
		s.reused[mailLink(events.MailToken(t.Seat, id))] = true
	}
	for _, key := range t.work {
		s.reused[workLink(s.key.work(t.Seat, key))] = true
	}

	return true
}

// made returns when a message was written, which for a late write is long before it was stored.
func (t Trace) made() time.Time {
	written, err := time.Parse(time.RFC3339Nano, t.written)
	if err != nil || t.Stream == events.StreamMail { // a sender can give any time
		return t.stored
	}
	return written
}

// Streams lists the streams to read, in order. A search for late writes reads files and sessions first: only the mail or the turn
// that it reads afterwards shows that one of them is new.
func (s *Search) Streams() []events.Stream {
	all := streams.Searched()
	if !s.late {
		return all
	}
	others := slices.DeleteFunc(slices.Clone(all), func(st events.Stream) bool { return st == events.StreamBlobs })
	return append([]events.Stream{events.StreamBlobs}, others...)
}

// Filter is the function Filter, except that a search for late writes reads the transcripts of web chats too. It may not
// remove a whole transcript by its visitor's name.
func (s *Search) Filter(subjects events.Subjects, st events.Stream) []string {
	filter := Filter(subjects, st)
	if s.late && st == streams.Chats {
		return append(filter, subjects.Prefix()+".chats.*.log.*")
	}
	return filter
}

// TranscriptToken returns how events.ErasureFound.Work names the web chat of a visitor.
func (s Set) TranscriptToken(visitor string) string {
	return s.key.work("", events.Digest(visitor)[:32])
}

// entry reads a message of a web chat's transcript. visitor is the digest in its subject.
func (t *Trace) entry(visitor string, data []byte) error {
	var e struct{ At string }
	if err := json.Unmarshal(data, &e); err != nil {
		return err
	}
	t.written = e.At
	t.reusable = true
	t.links = append(t.links, workLink(t.key.work("", visitor)))
	return nil
}

// LateWrites returns those of the messages that a search for late writes has to remove. It finds the completions of
// the customer's turns every time, since those are only masked.
func LateWrites(found []Trace) []Trace {
	return slices.DeleteFunc(found, func(t Trace) bool { return t.Stream == events.StreamWork })
}
