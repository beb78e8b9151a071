package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel"
)

// An outsideCall has reached the shop.
type outsideCall struct {
	mail mailKey
	at   time.Time
}

// A brief is what a turn, or a person who took a conversation, was told of the calls so far.
type brief struct {
	desk
	asked, told time.Time // it was put together in between
	mail        []string  // of the turn; nil for a person
	calls       int       // that it names as made, or as perhaps made
	waiting     []string  // the jobs whose calls it names as yet to be made
	unsent      bool      // it names a reply of the agent's that is not delivered
	partial     bool      // it says that some calls could not be read
}

// called tells both judges of a call for a mail, or for a "mail#item".
func (w *world) called(seat, item string) {
	w.judge.Called(seat, item, time.Now())
	id, _, _ := strings.Cut(item, "#")
	w.service.called(outsideCall{mailKey{seat, id}, time.Now()})
}

func (s *service) called(c outsideCall) { s.locked(func() { s.calls = append(s.calls, c) }) }
func (s *service) briefed(b brief)      { s.locked(func() { s.briefs = append(s.briefs, b) }) }

func isOrder(name string) bool { return name == "order" || name == serverToolName }

func briefOfTurn(req runner.Request) brief {
	b := brief{desk: desk{req.Seat, req.Events[0].Conversation}, asked: time.Now(), told: time.Now()}
	for _, e := range req.Events {
		b.mail = append(b.mail, e.ID)
	}

	for _, c := range req.Before {
		if isOrder(c.Tool) && c.Outcome != events.CallFailed {
			b.calls++
		}
	}
	for _, j := range req.OpenJobs {
		if j.State == events.JobWaiting {
			b.waiting = append(b.waiting, j.ID)
		}
	}

	return b
}

func briefOfPerson(d desk, asked time.Time, done graph.Done) brief {
	b := brief{desk: d, asked: asked, told: time.Now()}
	for _, u := range done.UnderWay {
		b.unsent = b.unsent || u.Kind == "REPLY" && strings.Contains(u.Text, "agent's")
		b.partial = b.partial || strings.Contains(u.Text, "could not be read")
		if u.Kind == "CALL" {
			b.calls++
		}
		if u.Kind == "APPROVAL" {
			b.waiting = append(b.waiting, *u.ID)
		}
	}

	return b
}

// untoldCalls lists the briefs that lack a call, or that show one as waiting after it was made.
func (s *service) untoldCalls() (all []string) {
	for _, b := range s.briefs {
		who := "the person who took it"
		if b.mail != nil {
			who = fmt.Sprint("the turn of ", b.mail)
		}

		if made := s.callsDue(b); b.calls < len(made) && !b.partial {
			all = append(all, fmt.Sprintf("at %s in %v, %s was told of %d calls, and the shop had calls for %v", clock(b.told), b.desk, who, b.calls, made))
		}
		for _, id := range b.waiting {
			if at := s.spent[id]; !at.IsZero() && at.Before(b.asked) {
				all = append(all, fmt.Sprintf("at %s in %v, %s was told that the call of %s waits, which was made at %s", clock(b.told), b.desk, who, id, clock(at)))
			}
		}
	}

	return all
}

// returnedDuring reports whether the agent may have had the conversation again when a person's brief was put together.
func (s *service) returnedDuring(b brief) bool {
	return slices.ContainsFunc(s.returns[b.desk], func(at time.Time) bool { return !at.Before(b.asked) && !at.After(b.told) })
}

// untoldReplies lists the agent's replies that were waiting when a person took their conversation, and of which she heard nothing.
func (s *service) untoldReplies() (all []string) {
	for _, b := range s.briefs {
		if b.mail != nil || b.unsent || s.returnedDuring(b) {
			continue
		}

		for _, a := range s.arrivals[b.channel()] {
			r := s.replies[a.text]
			waited := r != nil && !r.stored.IsZero() && r.stored.Before(b.asked) && a.at.After(b.told)
			if waited && a.Kind == channel.KindReply {
				all = append(all, fmt.Sprintf("at %s in %v, the person who took it was not told of %q, which arrived at %s", clock(b.told), b.desk, a.text, clock(a.at)))
			}
		}
	}

	return all
}

// callsDue returns the mail of each call that a brief has to name.
func (s *service) callsDue(b brief) (mail []string) {
	if b.mail == nil && s.returnedDuring(b) {
		return nil
	}

	for _, c := range s.calls {
		m := s.messages[c.mail]
		earlier := m != nil && m.desk == b.desk && c.at.Before(b.asked)
		if !earlier || s.mayBeErased(m) || s.turnErasedBy(c.mail, b.told) {
			continue
		}

		end, ended := s.completed[s.lastOf(c.mail)]
		unfinished := !ended || end.at.After(b.told)
		if unfinished && (b.mail == nil || slices.Contains(b.mail, m.id)) {
			mail = append(mail, m.id)
		}
	}

	return mail
}

// forgottenCalls lists the conversations whose history has fewer calls than the shop got for the mail in it. It counts by
// conversation, because the calls of a batch that is split go with its first message.
func (s *service) forgottenCalls() (all []string) {
	missing := map[desk]int{}
	remembered := map[mailKey]bool{}
	for _, e := range s.episodes {
		for _, id := range e.EventIDs {
			remembered[mailKey{e.Handle, id}] = true
		}
		for _, c := range e.Calls {
			if isOrder(c.Tool) {
				missing[desk{e.Handle, e.Conversation}]--
			}
		}
	}

	for _, c := range s.begunCalls { // a call keeps its own record while some mail of its batch is parked
		parked := slices.ContainsFunc(c.EventIDs, func(id string) bool { return s.parked[mailKey{c.Handle, id}] })
		for _, id := range c.EventIDs {
			if parked && !s.parked[mailKey{c.Handle, id}] {
				delete(remembered, mailKey{c.Handle, id})
			}
		}
	}

	for _, c := range s.calls {
		if m := s.messages[c.mail]; m != nil && remembered[c.mail] && !s.mayBeErased(m) {
			missing[m.desk]++
		}
	}
	for d, n := range missing {
		if n > 0 {
			all = append(all, fmt.Sprintf("the history of %v lacks %d calls that reached the shop", d, n))
		}
	}

	return all
}
