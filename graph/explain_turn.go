package graph

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// What one explanation reads at most.
const (
	maxExplainedTurns = projections.MaxPage
	maxExplainedBytes = 64 << 20 // of steps; the turn that passes it is still read
	maxExplainedRows  = 500      // of a seat's newest tenures, parked mail and calls
)

// postReader reads the records of posts, which views do not keep.
type postReader interface {
	LastReplyStep(ctx context.Context, of events.ReplyBody) (events.Event, error)
}

// ExplainTurn gathers the records of the work that some mail belongs to, and has package explain read them.
func (q queryResolver) ExplainTurn(ctx context.Context, handle, eventID string) (*explain.TurnExplanation, error) {
	if err := cmp.Or(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	g := &gathering{queryResolver: q, seen: map[explain.MailRef]bool{}, hasSteps: q.deps.Records != nil}
	g.facts.Asked = explain.MailRef{Handle: handle, ID: eventID}
	if err := g.work(ctx, g.facts.Asked); err != nil {
		return nil, err
	}
	if len(g.facts.Turns) == 0 {
		return nil, q.addressed(ctx, handle)
	}

	g.recallCalls(ctx, g.facts.Listed())
	if err := cmp.Or(g.tenures(ctx), g.running(ctx), g.post(ctx)); err != nil {
		return nil, err
	}
	g.uses(ctx)
	g.unsettled(ctx)

	return new(explain.Explain(g.facts)), nil
}

// uses reads what the sandboxes of the turns' jobs have used.
func (g *gathering) uses(ctx context.Context) {
	var refs []budget.JobRef
	for _, t := range g.facts.Turns {
		noSandbox := t.Job != nil && !job.TraitsOf(t.Job.Kind).Launches
		if id := t.JobID(); id != "" && !noSandbox {
			refs = append(refs, budget.JobRef{Seat: t.Handle, ID: id})
		}
	}

	g.facts.Jobs = map[string]explain.JobUse{}
	for ref, use := range g.deps.jobUses(ctx, refs) {
		g.facts.Jobs[ref.ID] = explain.JobUse(use)
	}
}

// unsettled reads what the attempts without final figures have charged. If that fails, their steps make the cost a lower bound.
func (g *gathering) unsettled(ctx context.Context) {
	var work []budget.WorkRef
	var of []*explain.TurnFacts // the turn of each piece of work
	for i, t := range g.facts.Turns {
		g.facts.Turns[i].Unsettled = map[string]events.Usage{}
		for _, key := range t.WorkKeys() {
			work = append(work, budget.WorkRef{Seat: t.Handle, WorkKey: key})
			of = append(of, &g.facts.Turns[i])
		}
	}
	if g.deps.Usage == nil {
		return
	}

	statements, _ := g.deps.Usage.Statements(ctx, budget.Query{Work: work})
	for i, s := range statements {
		maps.Copy(of[i].Unsettled, s.Unsettled)
	}
}

// running marks the turns whose unfinished attempt belongs to a tenure that is known to be alive.
func (g *gathering) running(ctx context.Context) error {
	for i, t := range g.facts.Turns {
		a, unfinished := t.Unfinished()
		if !unfinished || !g.deps.Ended.IsZero() {
			continue
		}

		var seat projections.Seat
		if err := readingOf(ctx).read(ctx, func(r projections.Reader) (err error) {
			seat, _, err = r.Seat(t.Handle)
			return err
		}); err != nil {
			return err
		}
		h := seat.Holder
		g.facts.Turns[i].Running = h != nil && h.Epoch == a.Epoch && readingOf(ctx).tenureLiveness(h) == events.Live
	}

	return nil
}

// gathering collects the facts of one explanation.
type gathering struct {
	queryResolver
	hasSteps bool     // the fleet records them
	hurried  bool     // no holder is asked, since one may not answer
	silent   []string // the seats whose memory has not answered, and is not asked again
	seen     map[explain.MailRef]bool
	asked    explain.TurnFacts // of the mail that was asked about, once chain has read them
	turns    int
	bytes    int
	facts    explain.WorkFacts
}

// work reads the turns that the chain's first one led to, and then those of the chain that no record leads to.
func (g *gathering) work(ctx context.Context, asked explain.MailRef) error {
	first, chain, err := g.chain(ctx, asked)
	if err == nil {
		g.facts.Turns, err = g.follow(ctx, first, false)
	}
	for _, m := range append(chain, asked) {
		if err != nil || len(g.facts.Turns) == 0 {
			break
		}
		var turns []explain.TurnFacts
		turns, err = g.follow(ctx, m, false)
		g.facts.Insert(turns...)
	}
	return err
}

// chain returns the mail that began the chain of asked, and the mail of the chain's completed turns, oldest first.
func (g *gathering) chain(ctx context.Context, asked explain.MailRef) (first explain.MailRef, chain []explain.MailRef, _ error) {
	first = asked
	t, err := g.turn(ctx, asked)
	if err != nil {
		return first, nil, err
	}
	g.asked = t
	id, root := t.Chain()
	if id == "" {
		return first, nil, nil
	}

	err = readingOf(ctx).read(ctx, func(r projections.Reader) error {
		page, err := r.Turns(projections.TurnFilter{Chain: id}, 0, maxExplainedTurns)
		g.facts.More = page.More
		for _, turn := range slices.Backward(page.Items) {
			chain = append(chain, explain.MailRef{Handle: turn.Handle, ID: turn.EventID})
			if first == asked && !root && !page.More && turn.Detail.Root {
				first = chain[len(chain)-1]
			}
		}
		return err
	})
	return first, chain, err
}

// follow reads the turn on some mail and those that it led to, each before its effects. Unless the mail is known to have
// been sent, it is left out if nothing of it is on record.
func (g *gathering) follow(ctx context.Context, m explain.MailRef, sent bool) ([]explain.TurnFacts, error) {
	if m.ID == "" || g.seen[m] {
		return nil, nil
	}
	if g.turns == maxExplainedTurns || g.bytes > maxExplainedBytes {
		g.facts.More = true
		return nil, nil
	}
	t, err := g.turn(ctx, m)
	if g.seen[m] = true; err != nil || !sent && !t.OnRecord() {
		return nil, err
	}
	g.turns++
	for _, a := range t.Attempts {
		for _, s := range a.Steps {
			g.bytes += len(s.Text) + len(s.Input) + len(s.Output) + len(s.Message) + len(s.Body)
		}
	}
	for _, id := range t.Mail() {
		g.seen[explain.MailRef{Handle: m.Handle, ID: id}] = true
	}
	all := []explain.TurnFacts{t}
	for _, lead := range t.Leads() {
		more, err := g.follow(ctx, lead.MailRef, lead.Sent)
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
	return all, nil
}

// turn reads the records of the turn on some mail.
func (g *gathering) turn(ctx context.Context, m explain.MailRef) (t explain.TurnFacts, err error) {
	if m == g.asked.MailRef {
		return g.asked, nil
	}

	t.MailRef = m
	err = readingOf(ctx).read(ctx, func(r projections.Reader) (err error) {
		t.Completion, t.Parked, err = outcome.Settlement(r, m.Handle, m.ID, maxExplainedRows)
		return err
	})
	if err != nil || t.Erased() { // what the erasure has yet to remove is not shown either
		return t, err
	}
	if c := t.Completion; c != nil {
		*c = g.intake.WithReply(ctx, *c)
		g.bytes += len(c.Reply)
		if t.Origin, err = g.origin(ctx, *c); err != nil {
			return t, err
		}
		if g.hasSteps && c.Attempts > 0 {
			g.awaitRecord(ctx, m.Handle, m.ID, c.At, c.Attempts)
		}
	}
	if g.hasSteps {
		if t.Attempts, err = g.attemptsAt(ctx, m.Handle, m.ID); err != nil {
			return t, err
		}
	}
	if !t.OnRecord() && !g.hurried && g.turns < explain.MaxListed { // after a crash, only its calls may tell of it
		t.Remembered, t.Forgotten = g.remembered(ctx, t)
	}
	if t.Completion == nil && g.deps.Jobs != nil {
		if t.Job, t.Kept, err = g.kept(ctx, m); t.Kept != nil || err != nil {
			return t, err
		}
	}
	if id := t.JobID(); id != "" && g.deps.Jobs != nil {
		j, err := g.deps.Jobs.Get(ctx, m.Handle, id)
		if err == nil {
			t.Job = &j
		} else if !errcode.Is(err, errcode.UnknownJob) {
			return t, err
		}
	}
	return t, nil
}

// kept returns mail that waits for a person, with the job that keeps it. Both are nil for other mail.
func (g *gathering) kept(ctx context.Context, m explain.MailRef) (*job.Record, *events.Mail, error) {
	all, err := g.deps.Jobs.Summaries(ctx)
	i := slices.IndexFunc(all, func(s *job.Summary) bool {
		return s.Handle == m.Handle && s.Taken() && slices.Contains(s.Taking.Kept, m.ID)
	})
	if i < 0 {
		return nil, nil, err
	}
	j, err := g.deps.Jobs.Get(ctx, m.Handle, all[i].ID())
	if errcode.Is(err, errcode.UnknownJob) { // it was erased
		return nil, nil, nil
	}
	i = slices.IndexFunc(job.Messages(j), func(kept events.JobMessage) bool { return kept.ID == m.ID && job.Unanswered(kept) })
	if i < 0 {
		return nil, nil, err
	}
	mail, found, err := g.deps.said(ctx, j, job.Messages(j)[i])
	if !found {
		return nil, nil, err
	}
	return &j, &mail, nil
}

// origin reads the completion's event, because the view does not keep where mail came from.
func (g *gathering) origin(ctx context.Context, c projections.Completion) (events.MailOrigin, error) {
	msgs, err := g.deps.Events.GetEach(ctx, events.StreamWork, []uint64{c.Position})
	if err != nil || len(msgs) == 0 {
		return events.MailOrigin{}, err
	}
	r, _ := events.Decode(g.deps.Subjects, msgs[0]) // the view has decoded it before
	e, _ := r.Event.(events.TurnCompleted)
	return e.Origins[c.EventID], nil
}

// recallCalls asks the holders for the calls of those turns whose steps lack some. It asks about at most MaxListed turns.
func (g *gathering) recallCalls(ctx context.Context, turns []explain.TurnFacts) {
	asked := 0
	for i := range turns {
		switch t := &turns[i]; {
		case t.Whole() || t.Erased():
		case !t.OnRecord() || len(t.Remembered) > 0: // turn has asked
		case asked == explain.MaxListed:
			t.Forgotten = true
		default:
			asked++
			t.Remembered, t.Forgotten = g.remembered(ctx, *t)
		}
	}
}

// remembered returns the turn's outside calls from the seat's memory. They are stored before they are made, so it has
// those of a node that died.
func (g *gathering) remembered(ctx context.Context, t explain.TurnFacts) (calls []explain.RememberedCall, forgotten bool) {
	if slices.Contains(g.silent, t.Handle) {
		return nil, true
	}

	ctx, cancel := context.WithTimeout(ctx, episodesTimeout)
	defer cancel()
	if c := t.Completion; c != nil {
		answer, _ := g.deps.Memories.Ask(ctx, t.Handle, knowledge.Inquiry{Want: knowledge.WantRow, ID: events.NewRowID(events.KindEpisode, c.WorkKey)})
		for _, row := range answer.Rows {
			if e, ok := row.Event.(events.EpisodeRecorded); ok {
				for _, call := range e.Calls {
					shown := knowledge.SeenCall{CallDone: call}.AsShown()
					calls = append(calls, explain.RememberedCall{CallDone: shown.CallDone, Why: shown.Why})
				}
				return calls, false
			}
		}
	}
	answer, err := g.deps.Memories.Ask(ctx, t.Handle, knowledge.Inquiry{Want: knowledge.WantCalls, Limit: maxExplainedRows})
	if err != nil {
		g.silent = append(g.silent, t.Handle)
		return nil, true
	}

	for _, call := range slices.Backward(answer.Calls) {
		if slices.Contains(call.EventIDs, t.ID) {
			calls = append(calls, explain.RememberedCall{CallDone: call.CallDone, Args: call.Args, Why: call.Why})
		}
	}

	return calls, len(calls) == 0 && (answer.More || t.Completion != nil)
}

func (g *gathering) tenures(ctx context.Context) error {
	g.facts.Tenures = map[string][]projections.Tenure{}
	return readingOf(ctx).read(ctx, func(r projections.Reader) error {
		for _, handle := range g.facts.NeedTenures() {
			page, err := r.Tenures(projections.TenureFilter{Handle: handle}, 0, maxExplainedRows)
			if err != nil {
				return err
			}
			g.facts.Tenures[handle] = page.Items
		}
		return nil
	})
}

// post reads the newest step of the last part of the reply or the apology, which may answer any of the turn's mail.
func (g *gathering) post(ctx context.Context) error {
	last := g.facts.Last()
	if g.deps.Posts == nil || last.Next().ID != "" || last.Erased() { // Posts does not mask addresses
		return nil
	}
	steps, err := g.deps.postSteps(ctx, last.Handle, last.Mail(), dialogue.Answers, dialogue.MaxParts)
	if len(steps) > 0 {
		g.facts.Post = steps[len(steps)-1]
	}
	return err
}

func explainTurnCosts(c *generated.ComplexityRoot) {
	c.Query.ExplainTurn = func(child int, _, _ string) int { return child + 3*costDocument }
}
