package job_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// play is one conversation on a model of a seat: an inbox, a ledger and at most one turn. Mail is named by its first position.
type play struct {
	t     *testing.T
	draw  *rand.Rand
	story []string

	takings []*job.Record // newest first
	end     uint64        // of MAIL
	written []string
	inbox   []events.JobMessage
	turn    *events.JobMessage
	stopped bool // a taking has met the turn
	sending map[*job.Record]*resending

	answeredUpTo string
	ran          string            // the newest mail that the agent has completed
	ledger       map[string]string // who has completed a mail
}

// resending is a Resend that has begun, and is not recorded yet.
type resending struct {
	then job.Record
	e    job.Effect
	sent bool
}

func (p *play) tell(format string, args ...any) {
	p.story = append(p.story, fmt.Sprintf(format, args...))
}

func (p *play) fail(format string, args ...any) {
	p.t.Helper()
	p.t.Fatalf("%s, after %q", fmt.Sprintf(format, args...), p.story)
}

func (p *play) now() time.Time { return now.Add(time.Duration(len(p.story)) * time.Millisecond) }

func (p *play) store(id string) {
	p.end++
	p.tell("store %s at %d", id, p.end)
	p.inbox = append(p.inbox, events.JobMessage{ID: id, Seq: p.end, At: p.now()})
}

func (p *play) write() {
	p.written = append(p.written, fmt.Sprintf("m%03d", p.end+1))
	p.store(p.written[len(p.written)-1])
}

func (p *play) repeat() {
	if len(p.written) > 0 {
		p.store(p.written[max(0, len(p.written)-1-p.draw.IntN(4))])
	}
}

func (p *play) taken() bool { return len(p.takings) > 0 && job.Taken(*p.takings[0]) }

func (p *play) take(by string) {
	if !p.taken() {
		p.tell("take by %q", by)
		j := job.NewTaking("dev", fmt.Sprint(len(p.takings)), "c", job.Customer{}, "ada", by, p.now())
		p.takings, p.stopped = slices.Insert(p.takings, 0, &j), p.turn != nil
	}
}

func (p *play) reply() {
	p.take("ada")
	p.tell("reply")
	j, err := job.AddReply(*p.takings[0], events.JobMessage{ID: job.NextReplyID(*p.takings[0]), By: "ada", At: p.now()}, p.end)
	if err != nil {
		p.fail("reply: %v", err)
	}
	*p.takings[0] = j
}

// post ends a reply that is next in its queue. One in three is given up.
func (p *play) post(j *job.Record, e job.Effect) {
	if job.QueueOf(p.takings, "c", nil).Clear(job.OutgoingOf(*j, e), p.now()) != nil {
		return
	}

	a := job.AnswerOf(job.Message(*j, e.N))
	if p.draw.IntN(3) == 0 {
		p.tell("%s is given up", a.ID)
		*j, _ = job.GivenUp(*j, e)
		return
	}

	p.tell("%s arrives", a.ID)
	p.answeredUpTo = fmt.Sprintf("m%03d", a.MailEnd)
	*j, _ = job.Performed(*j, e)
	for _, other := range p.takings {
		*other, _ = job.AnswerEarlier(*other, a, p.now())
	}
}

func (p *play) answering() bool {
	return slices.ContainsFunc(p.takings, func(j *job.Record) bool { return job.Answering(*j) })
}

func (p *play) giveBack() {
	if p.taken() {
		p.tell("return")
		*p.takings[0] = job.Return(*p.takings[0], "", p.now())
	}
}

// keep reports whether a taking has claimed m.
func (p *play) keep(m events.JobMessage, stopped bool) bool {
	m.Place = job.FirstPlace(p.takings, m.ID)
	j := job.Claimant(p.takings, m, stopped)
	if j == nil {
		return false
	}
	before := slices.Clone(job.Messages(*j))
	next, changed, err := job.Keep(*j, m)
	if err != nil || len(before) > 0 && !reflect.DeepEqual(before, job.Messages(*j)) {
		p.fail("Keep has failed, or changed its argument: %v", err)
	}
	p.tell("%s keeps %s at %d: %t", j.Key, m.ID, m.Seq, changed)
	*j = next
	return true
}

// serve ends the turn, or else reads one mail.
func (p *play) serve() {
	if m := p.turn; m != nil {
		p.turn = nil
		if p.stopped {
			p.keep(*m, true)
			return
		}
		p.tell("%s is done", m.ID)
		if m.ID < p.ran {
			p.fail("%s was overtaken by %s", m.ID, p.ran)
		}
		p.ledger[m.ID], p.ran = "agent", m.ID
		return
	}
	if len(p.inbox) == 0 {
		return
	}
	m := p.inbox[0]
	p.inbox = p.inbox[1:]
	if p.ledger[m.ID] != "" || p.keep(m, false) {
		return
	}
	if p.taken() || m.ID <= p.answeredUpTo {
		p.fail("%s runs, although it is a person's", m.ID)
	}
	p.tell("%s at %d runs", m.ID, m.Seq)
	p.turn = &m
	p.stopped = p.answering()
}

// resend takes one step of a Resend. A holder that dies in between begins it again.
func (p *play) resend(j *job.Record, s *resending) {
	if !s.sent {
		p.store(job.Message(s.then, s.e.N).ID)
		s.sent = true
		return
	}
	delete(p.sending, j)
	if p.draw.IntN(8) > 0 {
		var done bool
		*j, done = job.Resent(*j, s.then, s.e, p.end)
		p.tell("%s has resent: %t", j.Key, done)
	}
}

// work takes one step of what j owes.
func (p *play) work(j *job.Record) {
	if s := p.sending[j]; s != nil {
		p.resend(j, s)
		return
	}
	if j.Deferred && job.Open(*j) && !p.taken() && !p.answering() {
		*j = job.Ready(*j, p.now())
	}

	due := job.Due(*j)
	if len(due) == 0 {
		return
	}
	switch e := due[p.draw.IntN(len(due))]; {
	case e.Kind == job.Resend:
		p.sending[j] = &resending{then: *j, e: e}
	case e.Kind == job.PostReply:
		p.post(j, e)
	case e.Kind == job.Wake && (p.taken() || p.answering()):
		*j = job.Defer(*j, p.now())
	case e.Kind == job.Wake:
		*j = job.End(*j, events.JobCompleted, "", p.now())
	default:
		if m := job.Message(*j, e.N); e.Kind == job.Transcribe && !m.IsReply() && p.ledger[m.ID] == "" {
			p.ledger[m.ID] = "person"
			if m.ID > p.answeredUpTo {
				p.fail("%s is lost: it came after the last reply, and counts as answered", m.ID)
			}
		}
		*j, _ = job.Performed(*j, e)
	}
}

func (p *play) anyWork() {
	if len(p.takings) > 0 {
		p.work(p.takings[p.draw.IntN(min(3, len(p.takings)))])
	}
}

func (p *play) atRest() bool {
	return len(p.inbox)+len(p.sending) == 0 && p.turn == nil && !slices.ContainsFunc(p.takings, func(j *job.Record) bool { return len(job.Owed(*j)) > 0 })
}

func (p *play) run(steps int, replies bool) {
	anyTaking := func() { p.take([]string{"ada", ""}[p.draw.IntN(2)]) }
	choices := slices.Concat(slices.Repeat([]func(){p.write, p.serve, p.serve, p.anyWork, p.anyWork}, 3), []func(){p.repeat, p.giveBack, anyTaking})
	if replies {
		choices = append(choices, p.reply)
	}
	for range steps {
		choices[p.draw.IntN(len(choices))]()
	}
	p.giveBack()
	for round := 0; !p.atRest(); round++ {
		if round == 2000 {
			p.fail("the mail goes round for ever")
		}
		p.serve()
		for _, j := range p.takings {
			p.work(j)
		}
	}
}

func TestRandomTakingsLoseAndReorderNoMail(t *testing.T) {
	for seed := range 1000 {
		p := &play{t: t, draw: rand.New(rand.NewPCG(uint64(seed), 0)), sending: map[*job.Record]*resending{}, ledger: map[string]string{}}
		p.run(20+seed%100, seed%2 == 0)
		for _, id := range p.written {
			if p.ledger[id] == "" {
				p.fail("%s is lost", id)
			}
		}
	}
}
