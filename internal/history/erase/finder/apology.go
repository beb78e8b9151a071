package finder

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// answerState is what one message tells about the answer to some mail.
type answerState struct {
	mail string // its id

	// Of waiting mail, and of a job that waits for that mail or has yet to post the answer.
	replyTo, replyFor string
	byChain           bool // only the chain says whether the answer is shared

	// Of a taking. Below feature level 5, an escalation ends as soon as a reply is stored, which may be in a later taking.
	answeredBy string   // that reply's id
	unposted   []string // the ids of its own undelivered replies

	// Of its completion.
	batch  []string // all the mail of the turn
	next   string
	silent bool // the turn had nothing to post
	long   bool // a channel may have split its reply; also set for a job

	// Of a step of its post.
	part  string // identifies one part of a long answer; "" unless the message is such a step
	ended bool   // the part was delivered, or given up
	last  bool   // it has ended, and says that no part follows
	more  bool   // it says that another part follows
}

func answerOfMail(subjects events.Subjects, msg events.Message) answerState {
	m, _ := events.DecodeMail(subjects, msg) // unreadable mail has no reply address
	return answerState{mail: m.ID, replyTo: m.Baggage.ReplyTo, replyFor: m.Baggage.ReplyFor}
}

// answerOfPost takes only a reply or an apology for an answer, and no notice.
func answerOfPost(p events.ReplyBody, ended bool) answerState {
	if kind, _, _ := strings.Cut(p.Kind, "+"); kind != "" && kind != "apology" {
		return answerState{}
	}
	return answerState{mail: p.EventID, part: cmp.Or(p.Kind, "+0"), ended: ended}
}

func answerOfTurn(c events.TurnCompleted) answerState {
	a := answerState{mail: c.EventID, batch: c.EventIDs, next: c.Next, silent: c.Next != "", long: len(c.Reply) > job.OnePart}
	if c.Outcome == events.OutcomeDone && (len(c.Reply) == 0 || events.IsSilent(c.Reply)) {
		a.silent = true
	}
	return a
}

func answerOfJob(j job.Record) answerState {
	a := answerState{replyTo: j.Baggage.ReplyTo, replyFor: j.Baggage.ReplyFor}
	a.long = len(j.Reply.Bytes) > job.OnePart || len(j.Reply.Parts) > 0

	switch {
	case j.Kind == events.JobContinuation:
		a.mail = j.Awaits
	case job.Awaited(j) || j.Post == job.FinishedID(j.ID()):
		a.mail = job.FinishedID(j.ID())
		// The holder apologizes to those who have joined an open job. Nobody joins a taking, but they may have joined the job before it.
		a.byChain = job.Open(j) || j.Taking != nil && j.Previous == ""
	default:
		a.mail = unpostedReply(j)
		a.byChain = true
	}

	if j.Taking != nil && j.Taking.Escalated {
		a.answeredBy = j.Taking.Answer.ID
	}
	for _, m := range job.Messages(j) {
		if job.Unposted(m) {
			a.unposted = append(a.unposted, m.ID)
		}
	}

	return a
}

// unpostedReply returns the id of the newest undelivered reply in j's first chain, or "". If that
// chain has had a shared turn, the reply is erased with it.
func unpostedReply(j job.Record) string {
	for _, m := range slices.Backward(job.Messages(j)) {
		if job.Unposted(m) && m.Chain == j.Baggage.Chain {
			return m.ID
		}
	}
	return ""
}

type mailID struct{ seat, id string }

// answers is what the messages that a search has found tell about answers.
type answers struct {
	completed map[mailID]answerState
	awaited   map[mailID]bool            // mail with which a finished turn's work goes on
	parts     map[mailID]map[string]bool // whether each has ended
	finished  map[mailID]bool            // its last part has ended
	split     map[mailID]bool            // a part says that more follow
	newest    map[string]uint64          // the position of each job's newest version, by its key
	unposted  map[mailID]bool            // people's replies in the takings that are erased
	others    map[string]bool            // senders who had a turn together with the customer
	shared    map[string]bool            // the chains of those turns
	recalled  map[string]bool            // the chains of shared turns in memory, which outlasts completions
}

// Apologies returns mail for each answer that the erasure takes from other senders: one of a finished turn that they shared
// with the customer, or of the work that followed from it. Such an answer may quote her, so it is never sent. Call Apologies after
// Take. erasedBefore reports whether another erasure was the first to name a chain: the other sender is then erased too.
func (s *Search) Apologies(erasedBefore func(chain string) bool) []events.Mail {
	return s.apologies(func(c *candidate) bool { return !slices.ContainsFunc(c.Chains, erasedBefore) })
}

// ApologiesOfTakings is Apologies for the takings that began in a stopped chain. It needs no Take.
func (s *Search) ApologiesOfTakings(stopped func(chain string) bool) []events.Mail {
	return s.apologies(func(c *candidate) bool { return c.firstChain != "" && stopped(c.firstChain) })
}

func (s *Search) apologies(include func(*candidate) bool) []events.Mail {
	if s.kind != events.EraseSender {
		return nil
	}

	all := s.answers()
	due := map[string]events.Mail{}
	for _, c := range s.candidates {
		id, owed := all.owedBy(c)
		recipient := identity.Recipient(c.answer.replyTo)
		if !owed || s.beganWithOther(c) || s.is(events.EraseSender, recipient) || !include(c) {
			continue
		}

		var sender string
		if all.others[recipient] || slices.Contains(c.Senders, recipient) { // so that his own erasure finds it
			sender = recipient
		}
		m := job.Apology(c.Seat, id, c.Conversation, sender, events.Baggage{ReplyTo: c.answer.replyTo, ReplyFor: c.answer.replyFor})
		due[m.ID] = m
	}

	return slices.SortedFunc(maps.Values(due), func(a, b events.Mail) int { return cmp.Compare(a.ID, b.ID) })
}

func (s *Search) answers() answers {
	all := answers{
		completed: map[mailID]answerState{}, awaited: map[mailID]bool{}, parts: map[mailID]map[string]bool{},
		finished: map[mailID]bool{}, split: map[mailID]bool{},
		newest: map[string]uint64{}, others: map[string]bool{}, shared: map[string]bool{},
		recalled: map[string]bool{}, unposted: map[mailID]bool{},
	}
	for _, c := range s.candidates {
		mail := mailID{c.Seat, c.answer.mail}
		all.addPart(mail, c.answer)
		if c.Place == streams.Jobs {
			all.newest[c.work[0]] = max(all.newest[c.work[0]], c.Seq)
		}
		if c.taken && c.Place == streams.Memory && len(s.othersIn(c)) > 0 {
			all.recall(c.Chains, s.othersIn(c))
		}
		if !c.taken || c.Place != streams.Completions {
			continue
		}

		all.completed[mail] = c.answer
		all.awaited[mailID{c.Seat, c.answer.next}] = true
		for _, sender := range s.othersIn(c) {
			all.others[sender] = true
			for _, chain := range c.Chains {
				all.shared[chain] = true
			}
		}
	}

	for _, c := range s.candidates {
		if c.taken && !all.outdated(c) {
			for _, id := range c.answer.unposted {
				all.unposted[mailID{c.Seat, id}] = true
			}
		}
	}

	return all
}

// outdated reports whether a message is a job that has a newer version.
func (all answers) outdated(c *candidate) bool {
	return c.Place == streams.Jobs && c.Seq < all.newest[c.work[0]]
}

func (all answers) recall(chains, others []string) {
	for _, chain := range chains {
		all.recalled[chain] = true
	}
	for _, sender := range others {
		all.others[sender] = true
	}
}

func (all answers) addPart(mail mailID, step answerState) {
	if step.part == "" {
		return
	}
	if all.parts[mail] == nil {
		all.parts[mail] = map[string]bool{}
	}
	all.parts[mail][step.part] = all.parts[mail][step.part] || step.ended
	all.finished[mail] = all.finished[mail] || step.last
	all.split[mail] = all.split[mail] || step.more
}

// posted reports whether the answer to some mail has ended with all its parts. Below feature level 5 no part says that it is
// the last, so a long answer stays in doubt.
func (all answers) posted(mail mailID, long bool) bool {
	ended := slices.Collect(maps.Values(all.parts[mail]))
	whole := all.finished[mail] || !long && !all.split[mail] && len(ended) > 0
	return whole && !slices.Contains(ended, false)
}

// isShared reports whether another sender waits for the answer that a message tells of.
func (all answers) isShared(c *candidate) bool {
	if (c.inherited && !c.own) || (c.firstChain != "" && all.recalled[c.firstChain]) {
		return true
	}

	chains := c.Chains
	if c.firstChain != "" { // the mail that a taking keeps has answers of its own
		chains = []string{c.firstChain}
	}

	return c.SharedJob != "" && !c.answer.byChain || slices.ContainsFunc(chains, func(chain string) bool { return all.shared[chain] })
}

// othersIn returns the senders, except seats, whom a message names beside the customer.
func (s *Search) othersIn(c *candidate) []string {
	if !c.mixed {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Senders), func(sender string) bool {
		return s.is(events.EraseSender, sender) || s.IsSeat != nil && s.IsSeat(sender)
	})
}

// owedBy reports whether a message shows that shared work has yet to post an answer. id is the same for all that show it.
func (all answers) owedBy(c *candidate) (id string, owed bool) {
	mail := mailID{c.Seat, c.answer.mail}
	if reply := (mailID{c.Seat, c.answer.answeredBy}); all.unposted[reply] {
		mail = reply
	}

	waits := c.taken && mail.id != "" && c.answer.replyTo != ""
	if !waits || all.outdated(c) || !all.isShared(c) {
		return "", false
	}

	turn, completed := all.completed[mail]
	batch := append([]string{mail.id}, turn.batch...)
	posted := slices.ContainsFunc(batch, func(id string) bool { return all.posted(mailID{c.Seat, id}, turn.long || c.answer.long) })
	begun := completed || all.awaited[mail] || c.Place == streams.Jobs

	return slices.Max(batch), begun && !turn.silent && !posted
}
