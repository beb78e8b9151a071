package jobhost

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// This file has the jobs that wait for a time or for other seats.

type waitArgs struct {
	Seconds *float64 `json:"seconds,omitempty"`
	Until   string   `json:"until,omitempty" jsonschema:"in place of seconds: a time such as 2026-03-01T09:00:00+01:00"`
}

func (a *attempt) wait() tool.Tool {
	const does = "Ends this turn, and goes on in a new one after some time, 365 days at most. Whoever wrote gets no reply until then."
	t := a.leveled(tool.New(tool.NameWait, does, false, func(ctx context.Context, _ tool.Call, args waitArgs) (any, error) {
		due, err := args.due(utcNow())
		if err != nil {
			return nil, err
		}
		if limit := a.Company().LoopLimitOrDefault(); limit > 0 && a.waits >= limit {
			return nil, tool.Refuse(tool.NameWait, "this work has waited %d times, which is the company's loop_limit: finish with what you know", a.waits)
		}

		return a.request(ctx, tool.NameWait, "until", due.String(), job.Record{Kind: events.JobTimer, Due: due})
	}))

	return tool.Suspending(t, always, t)
}

// due returns when the wait is over. A time in the past ends it at once.
func (w waitArgs) due(now time.Time) (time.Time, error) {
	if (w.Seconds == nil) == (w.Until == "") {
		return now, tool.Refuse(tool.NameWait, "write either seconds or until")
	}
	if w.Seconds != nil {
		return after(now, tool.NameWait, "seconds", *w.Seconds)
	}

	until, err := time.Parse(time.RFC3339, w.Until)
	if err != nil {
		return now, tool.Refuse(tool.NameWait, "until: %.80q is not a time with its zone; write one such as 2026-03-01T09:00:00+01:00", w.Until)
	}
	if until.Before(now) {
		return now, nil
	}
	_, err = after(now, tool.NameWait, "until", until.Sub(now).Seconds())

	return until.UTC(), err
}

// after returns the time at which some seconds have passed, or the refusal of that field of a call.
func after(now time.Time, name, field string, seconds float64) (time.Time, error) {
	if seconds < 0 || seconds > job.MaxWait.Seconds() {
		return now, tool.Refuse(name, "%s: that is %.0f seconds from now; it must be from 0 to %.0f, which is 365 days", field, seconds, job.MaxWait.Seconds())
	}

	return now.Add(time.Duration(seconds * float64(time.Second))), nil
}

func (a *attempt) leveled(t tool.Tool) tool.Tool {
	if a.Shell == nil { // in a rehearsal
		return t
	}

	return tool.Leveled(t, a.Shell.Require)
}

// offerQuestions gives the turn the tools whose questions a job asks. They are called as send is, under its rules, so they have to
// be there before an approved call is made. With a journal, ask is one of them, so that its answer is a job's result too.
func (a *attempt) offerQuestions(c company.Company, role company.Role) {
	const does = "Asks several seats at once, and ends this turn. All their answers come together in a new one."
	asking := func(t tool.Tool) tool.Tool {
		// Nothing is sent before the job is stored, and then the mail has no other turn. So a turn that breaks can run again.
		t.Outside = false
		t.Journaled, t.Once = true, true

		return tool.OfServer(t, func(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
			return a.requestQuestions(ctx, t.Name, args)
		})
	}

	tools := slices.Clone(a.turn.Tools)
	if i := slices.IndexFunc(tools, func(t tool.Tool) bool { return t.Name == tool.NameAsk }); i >= 0 && a.turn.Journals {
		tools[i] = asking(tools[i])
	}
	if c.Offers(role, tool.NameAskAll) {
		tools = append(tools, asking(tool.New[tool.AskAllArgs](tool.NameAskAll, does, false, nil)))
	}
	a.turn.Tools = tools
}

// requestQuestions notes the job that a call of ask or ask_all asks for.
func (a *attempt) requestQuestions(ctx context.Context, name string, raw json.RawMessage) (json.RawMessage, error) {
	args, err := tool.ReadQuestions(name, raw)
	if err == nil {
		err = args.Check(name, a.turn.Caller())
	}
	if err != nil {
		return nil, err
	}

	j := job.Record{Kind: events.JobQuestions, Tool: name}
	if args.Within != nil {
		if j.Due, err = after(utcNow(), name, "within", *args.Within); err != nil {
			return nil, err
		}
	}
	for _, q := range args.Questions {
		switch role, known := a.Company().Role(q.To); {
		case !known:
			return nil, errcode.New(errcode.UnknownSeat, "%s refused: to: the company has no seat %q", name, q.To)
		case role.Kind != company.Agent:
			return nil, tool.Refuse(name, "to: %s is no seat; a person is asked alone, with ask", q.To)
		}
		j.Asks = append(j.Asks, events.JobAsk{To: q.To, Question: job.Text(q.Question)})
	}

	result, err := a.request(ctx, name, "args", string(raw), j)
	if err != nil {
		return nil, err
	}

	return plainjson.Marshal(result)
}

// askSeats sends the questions that j owes, all at once, and records what became of them.
func (s *seat) askSeats(ctx context.Context, j job.Record) error {
	errs := make([]error, len(j.Asks))
	var sending sync.WaitGroup
	for i, ask := range j.Asks {
		if job.Unsent(ask) {
			sending.Go(func() { errs[i] = s.askSeat(ctx, j, i) })
		}
	}
	sending.Wait()

	refusals := map[int]string{}
	for i, err := range errs {
		switch {
		case err == nil:
			refusals[i] = ""
		case errcode.Of(err) != nil:
			refusals[i] = err.Error()
			errs[i] = nil
		}
	}
	_, err := s.update(ctx, j.Key, func(j job.Record) (job.Record, bool, error) {
		j, changed := job.Sent(j, refusals, utcNow())
		return j, changed, nil
	})

	return errors.Join(append(errs, err)...)
}

func (s *seat) askSeat(ctx context.Context, j job.Record, i int) error {
	text, err := s.reader().Load(ctx, j, j.Asks[i].Question)
	if err != nil {
		return err
	}
	m := job.QuestionMail(j, i, string(text))
	m.Time = utcNow()

	return s.Ask(ctx, m)
}

// collect writes an answer into the job that it names, unless it comes too late.
func (s *seat) collect(ctx context.Context, answer events.Mail) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	key, _ := events.JobKey(answer.Questions.Job)
	if s.get(key).Kind == "" {
		return nil
	}

	_, err := s.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		j, changed := job.Collect(j, answer, utcNow())
		return j, changed, nil
	})

	return err
}
