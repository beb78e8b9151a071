package sim_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
)

// replyText finds the sentence that tells a reply from all others. A person writes "reply", and an agent "answer".
var replyText = regexp.MustCompile(`This is (reply|answer) \d+\.`)

// service judges how customers were served: whether each was answered, in order, by somebody who knew of the calls made
// for her, and whether she is gone after her erasure. Like sim.Judge, it hears only from witnesses and the broker's log.
// Those run on different goroutines, so it keeps the time of each fact, and compares them only when it is asked.
type service struct {
	mu sync.Mutex // guards all below

	lines []line // for the log of a seed that fails

	// From witnesses.
	replies  map[string]*reply    // by replyText
	tokens   map[string]string    // the replyText of a person's reply, by the token that its job has
	arrivals map[string][]arrival // by channel, in order
	calls    []outsideCall
	briefs   []brief
	removed  []events.EpisodeRecorded

	// From the log.
	messages  map[mailKey]*message
	senders   map[string]*message // by chain
	completed map[mailKey]completion
	parked    map[mailKey]bool
	rosters   []companySeats
	spent     map[string]time.Time // by job: when its approved call was begun
	returns   map[desk][]time.Time
	taken     map[string]desk // by job, while a person has it
	episodes  map[mailKey]events.EpisodeRecorded
	erasures  map[string]*erasure // by id
	targets   map[string]target   // by the reason of the request

	begunCalls map[events.RowID]events.CallBegun
}

type mailKey struct{ seat, id string }

// A message is a customer's mail.
type message struct {
	desk
	id, sender string
	at         time.Time
}

// A reply was written at some moment between begun and stored.
type reply struct {
	desk
	begun, stored time.Time
	accepted      bool     // a node has told the person so
	chain         string   // of the mail to whose sender the person wrote
	ids           []string // under which takings have stored it
}

// An arrival is a post that has reached the channel.
type arrival struct {
	slackPost
	text    string // its replyText; "" for a fixed notice
	refused bool   // for good
	at      time.Time
}

type completion struct {
	events.TurnCompleted
	at time.Time
}

func newService() *service {
	return &service{
		replies: map[string]*reply{}, arrivals: map[string][]arrival{}, messages: map[mailKey]*message{}, senders: map[string]*message{},
		completed: map[mailKey]completion{}, parked: map[mailKey]bool{}, spent: map[string]time.Time{}, returns: map[desk][]time.Time{},
		taken: map[string]desk{}, episodes: map[mailKey]events.EpisodeRecorded{}, erasures: map[string]*erasure{}, targets: map[string]target{},
		tokens: map[string]string{}, begunCalls: map[events.RowID]events.CallBegun{},
	}
}

func (s *service) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// compose returns the text of a reply that somebody writes now.
func (s *service) compose(d desk, word string, n int, at time.Time) string {
	text := fmt.Sprintf("This is %s %d.", word, n)
	s.locked(func() {
		s.replies[text] = &reply{desk: d, begun: at}
		s.tokens[job.Intervention{By: byScript.Actor, ID: text}.Token()] = text
	})
	return text
}

func (s *service) accepted(text string) {
	s.locked(func() { s.replies[text].accepted = true })
}

func (s *service) received(name string, a arrival) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.arrivals[name] = append(s.arrivals[name], a)
	s.note(a.at, "channel %s gets %v %q refused=%v", name, a.slackPost, a.text, a.refused)
}

func (s *service) note(at time.Time, format string, args ...any) {
	s.lines = append(s.lines, line{at, fmt.Sprintf(format, args...)})
}

// mailed takes in a message of MAIL. A copy keeps the time of the first.
func (s *service) mailed(m events.Mail, seq uint64, at time.Time) {
	d := desk{m.Handle, m.Conversation}
	if m.Type != events.TaskAssigned || !marker.Match(m.Data) {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	key := mailKey{m.Handle, m.ID}
	if s.messages[key] == nil {
		s.messages[key] = &message{d, m.ID, m.Sender, at}
	}
	s.note(at, "%s writes %s in %v", m.Sender, m.ID, d)
	s.senders[m.ChainAt(seq)] = s.messages[key]
}

func (s *service) logged(e events.Event, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch e := e.(type) {
	case events.TurnCompleted:
		s.completed[mailKey{e.Handle, e.EventID}] = completion{e, at}
		s.stored(e.Reply, "", at)
		s.note(at, "%s completes %s: %s next=%s reply=%s why=%s", e.Handle, e.EventID, e.Outcome, e.Next, e.Reply, e.Why)
	case events.CompanyApplied:
		s.rosters = append(s.rosters, companySeats{e.Seats, at})
	case events.MailParked:
		s.parked[mailKey{e.Handle, e.EventID}] = true
	case events.JobRecorded:
		s.jobRecorded(e, at)
		s.note(at, "%s %s in {%s %s} is %s %s", e.Kind, e.ID(), e.Handle, e.Conversation, e.State, e.End)
	case events.CallBegun:
		s.begunCalls[e.ID()] = e
	case events.EpisodeRecorded:
		s.episodes[mailKey{e.Handle, e.Key}] = e
	case events.ErasureRequested:
		s.erasures[e.ID] = &erasure{target: s.targets[e.Reason], requested: at}
	case events.ErasureCompleted:
		s.erasures[e.ID].completed = at
	}
}

func (s *service) jobRecorded(e events.JobRecorded, at time.Time) {
	s.stored(e.Reply.Bytes, "", at)
	if e.Spent && s.spent[e.ID()].IsZero() {
		s.spent[e.ID()] = at
	}
	if e.Taking == nil {
		return
	}

	for _, m := range e.Taking.Messages {
		// An erasure removes a reply with its token. If the person sends it again, it is a new reply, with a later place.
		if r := s.replies[s.tokens[m.Token]]; r != nil && !slices.Contains(r.ids, m.ID) {
			r.ids = append(r.ids, m.ID)
			if s.toErased(r) {
				r.stored = at
			}
		}
		s.stored([]byte(s.tokens[m.Token]), m.Chain, at)
	}

	if e.State == events.JobWaiting {
		s.taken[e.ID()] = desk{e.Handle, e.Conversation}
	} else if d, was := s.taken[e.ID()]; was {
		s.returns[d] = append(s.returns[d], at)
		delete(s.taken, e.ID())
	}
}

func (s *service) stored(data []byte, chain string, at time.Time) {
	if r := s.replies[string(replyText.Find(data))]; r != nil {
		r.stored = cmp.Or(r.stored, at)
		r.chain = cmp.Or(r.chain, chain)
	}
}

// owed lists what customers still wait for. A fleet that comes to rest owes nothing.
func (s *service) owed() (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, m := range s.messages {
		if !s.mayBeErased(m) && !s.toldOfErasure(m) && !s.answered(m) && !s.askerLeft(m) {
			last := s.lastOf(mailKey{m.seat, m.id})
			end := s.completed[last]
			all = append(all, fmt.Sprintf("message %s in %v, of %s, got no answer; its work ends with %s: %s %s", m.id, m.desk, clock(m.at), last.id, end.Outcome, end.Why))
		}
	}

	for text, r := range s.replies {
		arrived := slices.ContainsFunc(s.arrivals[r.channel()], func(a arrival) bool { return a.text == text })
		if r.accepted && !arrived && !s.toErased(r) && !s.replacedByApology(r) {
			all = append(all, fmt.Sprintf("%q in %v, of %s, was accepted, and has no post", text, r.desk, clock(r.stored)))
		}
	}

	for id, e := range s.erasures {
		if e.completed.IsZero() {
			all = append(all, "erasure "+id+" is not complete")
		}
	}
	slices.Sort(all)

	return all
}

// companySeats has the seats of the company from some time on.
type companySeats struct {
	seats []events.RosterSeat
	from  time.Time
}

// askerLeft reports whether the work on a message waits for the answer to a seat that the company has lacked since it asked. Such
// an answer has nowhere to go.
func (s *service) askerLeft(m *message) bool {
	first := s.completed[mailKey{m.seat, m.id}].Detail
	for _, c := range s.completed {
		_, continued := s.completed[mailKey{c.Handle, c.Next}]
		waits := c.Next != "" && !continued && !strings.HasPrefix(c.Next, "job-")
		if !waits || first == nil || len(first.Chains) == 0 || c.Detail == nil {
			continue
		}
		if slices.Contains(c.Detail.Chains, first.Chains[0]) && s.lackedSince(c.Handle, c.Detail.Began) {
			return true
		}
	}
	return false
}

func (s *service) lackedSince(seat string, since time.Time) bool {
	for _, r := range slices.Backward(s.rosters) {
		if !slices.ContainsFunc(r.seats, func(s events.RosterSeat) bool { return s.Handle == seat }) {
			return true
		}
		if r.from.Before(since) {
			break
		}
	}
	return false
}

// lastOf follows the work on a mail through its questions and jobs, to the mail with which it ends.
func (s *service) lastOf(key mailKey) mailKey {
	for s.completed[key].Next != "" {
		key.id = s.completed[key].Next
	}

	// After another customer's erasure, an escalation goes on in its successor.
	jobKey, _ := events.JobKey(strings.TrimSuffix(key.id, job.FinishedID("")))
	next := mailKey{key.seat, job.FinishedID(job.Record{Key: job.SuccessorKey(jobKey)}.ID())}
	if _, resumed := s.completed[next]; resumed {
		return s.lastOf(next)
	}

	return key
}

// answered reports whether a message needs no further answer. The agent has done its part once the channel has taken or
// refused its post. A person has done hers only if her reply was delivered.
func (s *service) answered(m *message) bool {
	last := s.lastOf(mailKey{m.seat, m.id})
	post := slack.Waking(s.completed[last].EventIDs)

	return s.parked[last] || slices.ContainsFunc(s.arrivals[m.channel()], func(a arrival) bool {
		if a.Kind == channel.KindPerson {
			return !a.refused && !s.replies[a.text].stored.Before(m.at)
		}
		return a.ID == post && (a.Kind == channel.KindReply || a.Kind == channel.KindApology)
	})
}

// faults lists what no waiting can mend.
func (s *service) faults() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Concat(s.doubled(), s.overtaken(), s.untoldCalls(), s.untoldReplies(), s.forgottenCalls(), s.erasedTooMuch())
}

// doubled lists the replies that arrived twice. An erasure removes what the repeat of a person's reply is recognized by.
func (s *service) doubled() (all []string) {
	for text, r := range s.replies {
		posts := slices.DeleteFunc(slices.Clone(s.arrivals[r.channel()]), func(a arrival) bool { return a.text != text || a.refused })
		if len(posts) > 1 && !s.toErased(r) {
			all = append(all, fmt.Sprintf("%q in %v was posted twice", text, r.desk))
		}
	}
	return all
}

// overtaken lists the replies that arrived after one which was certainly written later.
func (s *service) overtaken() (all []string) {
	for _, arrivals := range s.arrivals {
		var newest string
		for i, a := range arrivals {
			r := s.replies[a.text]
			repeated := slices.ContainsFunc(arrivals[:i], func(b arrival) bool { return b.text == a.text })
			switch {
			case r == nil || a.refused || repeated:
			case newest == "" || r.begun.After(s.replies[newest].begun):
				newest = a.text
			case !r.stored.IsZero() && r.stored.Before(s.replies[newest].begun):
				all = append(all, fmt.Sprintf("%q for %s in %v, of %s, arrived at %s, and was overtaken by %q, of %s",
					a.text, a.ID, r.desk, clock(r.stored), clock(a.at), newest, clock(s.replies[newest].begun)))
			}
		}
	}

	return all
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05.000") }
