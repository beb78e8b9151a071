package finder

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// A Set has what one erasure has recorded, for the nodes that remove it from their memory.
type Set struct {
	key      Key
	known    map[link]bool
	seats    []string
	sessions bool

	person func(name string) bool // see WithPerson
}

// NewSet returns what the events name.
func NewSet(key Key, found []events.ErasureFound) Set {
	s := Set{key: key, known: map[link]bool{}}
	for _, e := range found {
		s.seats, s.sessions = append(s.seats, e.Seats...), s.sessions || e.Counts[streams.Sessions] > 0
		for _, token := range e.Chains {
			s.known[chainLink(token)] = true
		}
		for _, token := range e.Mail {
			s.known[mailLink(token)] = true
		}
		for _, token := range e.Work {
			s.known[workLink(token)] = true
		}
	}
	return s
}

// WithPerson returns s for the erasure of a sender who may have answered or decided jobs. senders returns the addresses from
// which a human role writes.
func (s Set) WithPerson(subject string, senders func(handle string) []string) Set {
	key := s.key
	is := func(name string) bool { return name != "" && key.Digest(events.EraseSender, name) == subject }
	s.person = func(name string) bool { return is(name) || slices.ContainsFunc(senders(name), is) }

	return s
}

// IsPerson reports whether the name of a token or a human role stands for the sender of WithPerson.
func (s Set) IsPerson(name string) bool { return s.person != nil && s.person(name) }

// HasSeat reports whether anything was found on the seat.
func (s Set) HasSeat(seat string) bool { return slices.Contains(s.seats, seat) }

// HasMail reports whether the set has the seat's mail with that id.
func (s Set) HasMail(seat, id string) bool { return s.known[mailLink(events.MailToken(seat, id))] }

// HasWork reports whether the set has a token of events.ErasureFound.Work.
func (s Set) HasWork(token string) bool { return s.known[workLink(token)] }

// HasSessions reports whether a session of a coding agent was found.
func (s Set) HasSessions() bool { return s.sessions }

// Keys returns what reports whether the set has the seat's row or job with a key.
func (s Set) Keys(seat string) func(key string) bool {
	return func(key string) bool { return s.known[workLink(s.key.work(seat, key))] }
}

// HasTranscript reports whether a subject of CHATS is that of a web chat which the set names; see TranscriptToken.
func (s Set) HasTranscript(subject string) bool {
	tokens := strings.Split(subject, ".")
	return len(tokens) == 5 && tokens[3] == "log" && s.HasWork(s.key.work("", tokens[4]))
}
