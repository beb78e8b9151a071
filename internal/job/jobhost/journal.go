package jobhost

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// This file gives a job's result to a program with a journal: its turn runs again, and the call that asked for the job returns.

// rerunAfter returns the turn that the agent gets in place of the result of j, which is data, or nil.
func (a *attempt) rerunAfter(ctx context.Context, j job.Record, data json.RawMessage) (*runner.Rerun, error) {
	r := a.repeats.Rerun
	onlyDoubted := a.repeats.Doubted && !tool.Asks(j.Tool) // then the rule for repeats answers the call

	switch {
	case r == nil || len(a.later.Events) > 0: // only the job's result has the mail that joined
		return nil, nil
	case r.Journal == nil || onlyDoubted:
	case !a.turn.Journals: // the role has lost its journal meanwhile
		return nil, nil
	case a.requested != nil: // its questions were approved, and it waits on for the answers
	case job.TraitsOf(j.Kind).Judged:
		return r, a.returnApproved(ctx, j)
	default:
		r.Journal.Return(events.CallMade, withFilesNamed(data, a.turn.Events[0].Attachments), "")
	}

	return r, nil
}

// withFilesNamed says in a result which files came with it. A recorded result cannot have their paths, which differ in each attempt.
func withFilesNamed(result json.RawMessage, files []events.Attachment) json.RawMessage {
	if len(files) == 0 {
		return result
	}

	return tool.WithNote(result, "The answer came with files, which a program with a journal cannot read: "+chatstyle.FileNames(files))
}

// returnApproved gives the call that has waited for the approval j what it would have returned at once.
func (a *attempt) returnApproved(ctx context.Context, j job.Record) error {
	kept := a.repeats.Rerun.Journal
	switch j.Outcome {
	case events.JobMade:
	case events.JobDenied:
		kept.Return(events.CallRefused, nil, fmt.Sprintf("%s was denied: %s", j.Tool, cmp.Or(j.Why, "no reason was given")))
		return nil
	case events.JobFailed:
		kept.Return(events.CallFailed, nil, j.Why)
		return nil
	default:
		kept.Return(events.CallUnknown, nil, j.Why)
		return nil
	}

	value, err := a.reader().Load(ctx, j, j.Result)
	if err != nil {
		return err
	}
	if len(value) == 0 {
		value = tool.WithNote(json.RawMessage(`{"content":[]}`), cmp.Or(j.Why, "the call was made, but its result is not kept"))
	}
	if !j.Requested.IsZero() {
		args, err := a.reader().Load(ctx, j, j.Args)
		if err != nil {
			return err
		}
		value = tool.WithNote(value, chatstyle.ChangedNote+string(args))
	}
	kept.Return(events.CallMade, value, "")

	return nil
}
