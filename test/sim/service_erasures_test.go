package sim_test

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

var (
	// marker finds the words of a customer's message, which name its seat and its id.
	marker       = regexp.MustCompile(`said-(\w+)-(w\d+)-here`)
	quotedBase64 = regexp.MustCompile(`"[A-Za-z0-9+/]{20,}={0,2}"`)
)

func markerOf(seat, id string) string { return "said-" + seat + "-" + id + "-here" }

// A target is whom an operator erases.
type target struct {
	kind events.ErasureKind
	name string
}

func (t target) has(m *message) bool {
	return t == target{events.EraseSender, m.sender} || t == target{events.EraseConversation, m.conversation}
}

// An erasure must remove what its target wrote before the request, and spare what she wrote after the completion.
type erasure struct {
	target
	requested, completed time.Time
}

func (e *erasure) mayTake(m *message) bool { return e.completed.IsZero() || !m.at.After(e.completed) }

// request returns the reason by which the log will tell whom an erasure is for.
func (s *service) request(t target) (reason string) {
	s.locked(func() {
		reason = fmt.Sprint("request ", len(s.targets)+1)
		s.targets[reason] = t
	})
	return reason
}

func (s *service) begun(t target) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(s.erasures)), func(e *erasure) bool { return e.target == t })
}

func (s *service) anyErasure(m *message, is func(*erasure) bool) bool {
	for _, e := range s.erasures {
		if e.has(m) && is(e) {
			return true
		}
	}
	return false
}

func (s *service) mayBeErased(m *message) bool {
	return s.anyErasure(m, func(e *erasure) bool { return e.mayTake(m) })
}

// toldOfErasure reports whether a message has lost its answer with another customer's, and its channel has had an apology for each
// answer that was lost from then on.
func (s *service) toldOfErasure(m *message) bool {
	if !s.sharesErasedWork(m) {
		return false
	}

	lost := map[string]bool{}
	for key, other := range s.messages {
		later := other.desk == m.desk && !other.at.Before(m.at)
		if later && s.lostAnswer(other) {
			last := s.lastOf(key)
			lost[cmp.Or(s.completed[last].WorkKey, last.id)] = true
		}
	}

	apologies := map[string]bool{}
	for _, a := range s.arrivals[m.channel()] {
		if strings.HasPrefix(a.ID, job.ApologyPrefix) && a.at.After(m.at) {
			apologies[a.ID] = true
		}
	}

	return len(apologies) >= len(lost)
}

func (s *service) lostAnswer(m *message) bool {
	return !s.mayBeErased(m) && !s.answered(m) && !s.askerLeft(m) && s.sharesErasedWork(m)
}

// turnErasedBy reports whether the turn on a message had mail whose erasure was requested by some time.
func (s *service) turnErasedBy(key mailKey, at time.Time) bool {
	return slices.ContainsFunc(s.completed[key].EventIDs, func(id string) bool {
		m := s.messages[mailKey{key.seat, id}]
		return m != nil && s.anyErasure(m, func(e *erasure) bool { return e.mayTake(m) && !e.requested.After(at) })
	})
}

// sharesErasedWork reports whether the work on a message ends in the same turn or job as that on an erased one. Such work is
// erased whole, with its reply (docs/design/history.md).
func (s *service) sharesErasedWork(m *message) bool {
	last := s.lastOf(mailKey{m.seat, m.id})
	for key, other := range s.messages {
		if other.desk != m.desk || !s.mayBeErased(other) {
			continue
		}
		if end := s.lastOf(key); end == last || slices.Contains(s.completed[last].EventIDs, end.id) {
			return true
		}
	}
	return false
}

// toErased reports whether a person wrote a reply to a customer who was erased afterwards.
func (s *service) toErased(r *reply) bool {
	to := message{desk: r.desk, at: r.begun}
	if m := s.senders[r.chain]; m != nil {
		to.sender = m.sender
	}
	return s.mayBeErased(&to)
}

// replacedByApology reports whether a person's reply answered work that was erased with another customer's, and an apology followed.
func (s *service) replacedByApology(r *reply) bool {
	m := s.senders[r.chain]

	// One apology covers the replies in a chain, and the escalation that they answer.
	due := map[string]bool{}
	for _, other := range s.replies {
		if other.desk != r.desk || other.chain != r.chain {
			continue
		}
		for _, id := range other.ids {
			numbered := strings.TrimSuffix(id, path.Ext(id))
			taking := strings.TrimSuffix(numbered, path.Ext(numbered))
			for _, answer := range []string{id, job.FinishedID(taking)} {
				due[job.Apology(r.seat, answer, "", "", events.Baggage{}).ID] = true
			}
		}
	}
	apology := func(a arrival) bool { return due[a.ID] }

	return m != nil && s.sharesErasedWork(m) && slices.ContainsFunc(s.arrivals[r.channel()], apology)
}

// mayStop reports whether an erasure may stop a turn on that mail, which can also be a colleague's work for the customer.
func (s *service) mayStop(seat string, mail []runner.TriggerEvent) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(mail, func(e runner.TriggerEvent) bool {
		d := desk{seat, e.Conversation}
		ofGuest := &message{desk: d, sender: d.guest()} // a job in another's chain may keep her mail
		m := cmp.Or(s.senders[e.Baggage.Chain], ofGuest)
		return slices.ContainsFunc(slices.Collect(maps.Values(s.targets)), func(t target) bool { return t.has(m) || t.has(ofGuest) })
	})
}

// lastErasure returns when the last erasure was completed, or the zero time.
func (s *service) lastErasure() (last time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.erasures {
		if e.completed.After(last) {
			last = e.completed
		}
	}
	return last
}

// quotedIn returns the messages whose words a text has, also where JSON has them as bytes.
func (s *service) quotedIn(text string) (all []*message) {
	for _, found := range marker.FindAllStringSubmatch(text, -1) {
		all = append(all, s.messages[mailKey{found[1], found[2]}])
	}
	for _, quoted := range quotedBase64.FindAllString(text, -1) {
		if plain, err := base64.StdEncoding.DecodeString(strings.Trim(quoted, `"`)); err == nil {
			all = append(all, s.quotedIn(string(plain))...)
		}
	}
	return all
}

// remnants returns a fault if the text that some place holds has the words of an erased message.
func (s *service) remnants(place, text string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.quotedIn(text) {
		if s.anyErasure(m, func(e *erasure) bool { return m.at.Before(e.requested) }) {
			return []string{fmt.Sprintf("message %s in %v was erased, and is still in %s", m.id, m.desk, place)}
		}
	}
	return nil
}

func (s *service) erased(e events.Event) {
	if episode, is := e.(events.EpisodeRecorded); is {
		s.locked(func() { s.removed = append(s.removed, episode) })
	}
}

// erasedTooMuch lists the removed turns that had only messages which were to be spared.
func (s *service) erasedTooMuch() (all []string) {
	for _, e := range s.removed {
		mayGo := func(id string) bool {
			m := s.messages[mailKey{e.Handle, id}]
			return m == nil || s.mayBeErased(m)
		}
		if len(e.EventIDs) > 0 && !slices.ContainsFunc(e.EventIDs, mayGo) {
			all = append(all, fmt.Sprintf("the turn of %v on %s was erased, and nobody had asked for that", e.EventIDs, e.Handle))
		}
	}
	return all
}
