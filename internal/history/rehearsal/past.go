package rehearsal

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// What a rehearsal says of a turn that it could not rebuild exactly.
const (
	doubtMemory    = "its memory is not as it was: something was forgotten or dropped since, or is ranked differently"
	doubtHistory   = "earlier turns of its conversation were purged, so the model reads their short form"
	doubtContinued = "the work that it continues could not be rebuilt"
)

// How far the work that a turn continues is followed back.
const (
	maxPauses     = 8
	maxAskersRead = 20 // turns of a conversation that are searched for the one that asked
)

// A rebuilder makes the scene of one past turn, from what its seat's holder still has. It only reads.
type rebuilder struct {
	*Deps
	seat    Seat
	inForce company.Role
	doubts  Report // only its notes are used
}

// rehearse plays a past turn again, and compares the two.
func (b *rebuilder) rehearse(ctx context.Context, eventID string) (Report, error) {
	r, err := b.read(ctx, eventID)
	if err != nil {
		return Report{}, err
	}
	fence := b.seat.Fence
	b.seat.Fence = func() error { return cmp.Or(b.erased(r), fence()) }
	sc, shown, err := b.scene(ctx, r, maxPauses)
	if err != nil {
		return Report{}, err
	}
	sc.results = r.results()
	p := b.seat.play(ctx, sc)
	if err := b.kept(r); err != nil { // the report would quote her
		return Report{}, err
	}
	report := p.Report
	report.Before = r.run()
	if report.State == Done || report.State == Unfinished {
		report.SameCalls = new(report.State == Done && sameCalls(report.Before.Calls, report.After.Calls))
	}
	sameHistory := b.seat.Model.History == b.inForce.Runner.Model.HistoryTokens()
	showsOther := report.State != Failed && !slices.Equal(shown, sc.turn.Shown) // one that failed may not have opened its memory
	if sameHistory && showsOther || recallsOther(r.conversed(), p.Steps) {
		b.doubts.note(doubtMemory)
	}
	if b.countsTotals(report.After.Calls) {
		b.doubts.note("a rule has a total, and what that had counted by then is not kept")
	}
	report.note(b.doubts.Approximate...)
	return report, nil
}

// read returns the record of the turn on a mail, or a skipError.
func (b *rebuilder) read(ctx context.Context, eventID string) (record, error) {
	attempts, err := b.Records.Mail(ctx, b.seat.Role.Handle, eventID)
	if errors.Is(err, steps.ErrTooLarge) {
		return record{}, errCut
	}
	if err != nil {
		return record{}, fmt.Errorf("read the turn's record: %w", err)
	}
	r, err := recordOf(attempts)
	return r, cmp.Or(err, b.kept(r))
}

// kept returns a skipError if the record is about to be erased.
func (b *rebuilder) kept(r record) error {
	if _, _, forgotten := b.Memories.Episode(r.Handle, r.WorkKey); forgotten {
		return errGone
	}
	return b.erased(r)
}

func (b *rebuilder) erased(r record) error {
	if turn.Erased(b.Erasures, r.Handle, r.EventIDs, r.Chains) {
		return errErased
	}
	return nil
}

// scene returns the turn as it began, and the rows of memory that it was shown then. It follows work that the turn continues
// through so many pauses.
func (b *rebuilder) scene(ctx context.Context, r record, pauses int) (_ scene, shown []events.RowID, _ error) {
	b.doubts.note(r.doubts()...)
	episode, remembered, _ := b.Memories.Episode(r.Handle, r.WorkKey)
	started, _ := r.Step(events.StepStarted)
	t := &turn.Turn{Run: r.Run, Began: r.Began, Questions: r.questions()}
	t.Seat, t.Epoch, t.WorkKey, t.Events = r.Handle, r.Epoch, r.WorkKey, r.mail
	t.Baggage = events.Baggage{Scope: r.Scope, ReplyTo: episode.ReplyTo, ReplyFor: episode.ReplyFor, Requester: started.Requester}
	if strings.HasPrefix(episode.ReplyTo, company.ViaSlack+":") {
		b.doubts.note("the model does not get the Slack thread, which is not kept")
	}
	if b.seat.Role.MemoryScope != b.inForce.MemoryScope {
		b.doubts.note("the draft divides the memory differently, and the turn keeps the scope that it had")
	}
	sc := scene{turn: t, memory: memory.NewScratch(b.seat.Role, b.seat.Place), documents: b.documents(r), files: b.file}
	at := knowledge.When{Position: episode.Knew} // 0 stands for the zero time, which also precedes every row
	if !remembered {
		at = knowledge.When{Time: r.Began.Add(-time.Nanosecond)}
	}
	complete, err := b.rewind(ctx, sc.memory, t, at)
	if err != nil {
		return sc, nil, fmt.Errorf("read the seat's memory: %w", err)
	}
	if !complete || !remembered || slices.ContainsFunc(episode.Shown, func(id events.RowID) bool { return !sc.memory.Has(id) }) {
		b.doubts.note(doubtMemory)
	}
	sc.jobs = b.jobs(r)
	if err := b.resume(ctx, r, sc, pauses); err != nil {
		return sc, nil, err
	}
	if sc.history, err = b.history(ctx, r, sc); err != nil {
		return sc, nil, fmt.Errorf("read the conversation's history: %w", err)
	}
	return sc, episode.Shown, nil
}

// history returns the stored turns of the conversation up to this one. Its own says where its history began.
func (b *rebuilder) history(ctx context.Context, r record, sc scene) (map[string]events.ExchangeKept, error) {
	if r.Conversation == "" || b.seat.Model.History <= 0 {
		return nil, nil
	}
	scope, episodes := sc.memory.Conversation(sc.turn)
	kept, err := b.Records.Exchanges(ctx, r.Handle, scope, r.Conversation, []string{r.WorkKey})
	maps.DeleteFunc(kept, func(_ string, x events.ExchangeKept) bool { return x.Began.After(r.Began) })
	if b.seat.Model.History > b.inForce.Runner.Model.HistoryTokens() && !kept[r.WorkKey].Since.IsZero() {
		b.doubts.note("the draft has a longer history, but the turns that had left the old one are purged")
	}
	for _, e := range episodes {
		continued := sc.turn.Resume != nil && slices.Contains(e.EventIDs, sc.turn.Resume.Events[0].ID) // the model reads that in full
		if _, has := kept[e.Work()]; !has && !continued && !e.Began.Before(kept[r.WorkKey].Since) {
			b.doubts.note(doubtHistory)
		}
	}
	return kept, err
}

// documents returns the passages of the record, unless the draft gives the seat other documents.
func (b *rebuilder) documents(r record) turn.DocumentsFunc {
	role := b.seat.Role
	if role.Documents == nil {
		return nil
	}
	if recorded := r.passages(); recorded != nil && reflect.DeepEqual(role.Documents, b.inForce.Documents) {
		return recorded
	}
	b.doubts.note("its passages come from today's documents")
	return b.passages(role)
}

func (d *Deps) passages(role company.Role) turn.DocumentsFunc {
	return func(ctx context.Context, _ string, mail []json.RawMessage) (json.RawMessage, error) {
		return d.Passages(ctx, role, mail)
	}
}

// file is called by the turn's own goroutine, before the model is asked.
func (b *rebuilder) file(ctx context.Context, seat string, a events.Attachment) ([]byte, error) {
	data, err := b.Files(ctx, seat, a)
	if errors.Is(err, events.ErrNotFound) {
		b.doubts.note("a file of its mail is no longer kept")
	}
	return data, err
}

// jobs returns the seat's jobs as the turn found them.
func (b *rebuilder) jobs(r record) *jobhost.Rehearsal {
	found := &jobhost.Rehearsal{Store: b.Store, Stopped: r.stoppedBy}
	resumed := outcome.JobResumedBy(r.mail[0].ID)
	for _, j := range b.Memories.Jobs(r.Handle) {
		if j.ID() == resumed {
			found.Resumes = j
		}
		if own := len(j.Mail) > 0 && slices.Contains(j.Mail[0].EventIDs, r.mail[0].ID); own || j.Created.After(r.Began) {
			continue
		}
		then, exact := jobAt(*j, r.Began)
		if !exact && j.ID() != resumed && j.Conversation == r.Conversation {
			b.doubts.note("an open job of its conversation has changed since")
		}
		found.Jobs = append(found.Jobs, &then)
	}
	return found
}

// jobAt returns a job as it was at a time. Only its newest version is kept, so one that has changed since is taken to have
// been waiting. That holds for approvals and questions, apart from the moment between the decision and the resume.
func jobAt(j job.Record, at time.Time) (then job.Record, exact bool) {
	if !j.Since.After(at) {
		return j, true
	}
	_, blanked := job.BlankedCall(j)
	j.State, j.Outcome, j.End, j.By, j.Approved, j.Spent = events.JobWaiting, "", "", "", false, false
	if !j.Requested.IsZero() { // the person who approved it has changed its arguments
		j.Args, j.Requested = j.Requested, events.JobData{}
	}
	return j, j.Kind != events.JobSandbox && !blanked
}

// resume gives a turn the work that it continues. A job keeps that only until it ends, so the turn that paused is built anew
// from its record, without asking the model.
func (b *rebuilder) resume(ctx context.Context, r record, sc scene, pauses int) error {
	paused, continues, err := b.paused(ctx, r, sc)
	if !continues {
		return nil
	}
	if errors.As(err, new(skipError)) || pauses == 0 {
		b.doubts.note(doubtContinued)
		return nil
	}
	if err != nil {
		return err
	}
	earlier, _, err := b.scene(ctx, paused, pauses-1)
	if err != nil {
		return err
	}
	earlier.given = steps.Rounds(paused.all)
	if len(earlier.given) == 0 { // without them the model would be asked
		b.doubts.note(doubtContinued)
		return nil
	}
	p, t := b.seat.play(ctx, earlier), earlier.turn
	if p.Err != nil || p.Reply.Messages == nil {
		b.doubts.note(doubtContinued)
		return nil
	}
	if recallsOther(earlier.given, p.Steps) {
		b.doubts.note(doubtMemory)
	}
	resume := &runner.Resume{Events: t.Events, Messages: p.Reply.Messages}
	if t.Resume != nil {
		resume.Events, resume.Results = t.Resume.Events, slices.Concat(t.Resume.Results, t.Events)
	}
	sc.turn.Resume, sc.turn.Questions = resume, t.Questions
	if sc.jobs.Resumes == nil {
		sc.turn.Questions.Asked++
	}
	return nil
}

// paused returns the turn whose work r continues, if r has the result of a job or a seat's answer.
func (b *rebuilder) paused(ctx context.Context, r record, sc scene) (_ record, continues bool, _ error) {
	first, resumes := r.mail[0], sc.jobs.Resumes
	switch {
	case resumes != nil && resumes.Taking != nil && !resumes.Taking.Escalated: // a person took the conversation, and no turn asked for that
		return record{}, false, nil
	case resumes != nil && len(resumes.Mail) > 0 && len(resumes.Mail[0].EventIDs) > 0:
		paused, err := b.read(ctx, resumes.Mail[0].EventIDs[0])
		return paused, true, err
	case first.Type == events.JobFinished:
		return record{}, true, errGone
	}
	var answer struct{ Question string }
	if first.Type != events.A2AMessage || json.Unmarshal(first.Data, &answer) != nil || answer.Question == "" {
		return record{}, false, nil
	}
	_, episodes := sc.memory.Conversation(sc.turn)
	episodes = slices.DeleteFunc(episodes, func(e events.EpisodeRecorded) bool {
		return !slices.Contains(e.Tools, tool.NameAsk) || len(e.EventIDs) == 0
	})
	for _, e := range slices.Backward(episodes[max(0, len(episodes)-maxAskersRead):]) {
		paused, err := b.read(ctx, e.EventIDs[0])
		if err == nil && paused.awaits(first.ID) {
			return paused, true, nil
		}
		if err != nil && !errors.As(err, new(skipError)) {
			return record{}, true, err
		}
	}
	return record{}, true, errGone
}

// recallsOther reports whether a tool of the memory has answered a call of the record differently.
func recallsOther(before, after []events.TurnStep) bool {
	return slices.ContainsFunc(after, func(now events.TurnStep) bool {
		same := func(then events.TurnStep) bool { return callKey(then.Tool, then.Input) == callKey(now.Tool, now.Input) }
		equal := func(then events.TurnStep) bool {
			return same(then) && callKey("", then.Output) == callKey("", now.Output)
		}
		return steps.ReadsMemory(now.Tool) && slices.ContainsFunc(before, same) && !slices.ContainsFunc(before, equal)
	})
}

// countsTotals reports whether a rule with a total covers one of the calls.
func (b *rebuilder) countsTotals(calls []Call) bool {
	return slices.ContainsFunc(calls, func(c Call) bool { return rules.HasTotal(b.seat.Role, c.Tool) })
}
