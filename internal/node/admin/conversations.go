package admin

import (
	"cmp"
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const cmdIntervene = "conversation-intervene"

// intervene takes an intervention to the seat's holder. Each is safe to repeat.
func (o *Operator) intervene(ctx context.Context, by operation.Act, op operation.Intervene) (graph.Done, error) {
	in := op.Intervention
	in.By, in.DryRun = by.Actor, by.DryRun
	if err := o.known(ctx, op.Handle); err != nil {
		return graph.Done{}, err
	}
	done, err := outlastingHandoff(ctx, func() (graph.Done, error) {
		return o.recordOnHolder(ctx, by, cmdIntervene, busArgs{Handle: op.Handle, Intervention: &in})
	})
	if err == nil {
		done.Would = describeIntervention(in, op.Handle)
	}
	return done, err
}

func (o *Operator) interveneHere(ctx context.Context, _ operation.Act, a busArgs) (graph.Done, error) {
	if a.Intervention == nil || o.Jobs == nil {
		return graph.Done{}, errcode.New(errcode.Unreadable, "the command has no intervention that this node can carry out")
	}
	did, err := o.Jobs.Intervene(ctx, a.Handle, a.Epoch, *a.Intervention)
	done := graph.Done{Position: did.Position}
	for _, u := range did.UnderWay {
		shown := &model.UnderWay{Kind: model.UnderWayKind(u.Kind), Text: u.Text}
		if u.ID != "" {
			shown.ID = &u.ID
		}
		done.UnderWay = append(done.UnderWay, shown)
	}
	return done, err
}

func describeIntervention(in job.Intervention, handle string) string {
	switch {
	case in.Verb == job.GiveBack:
		return "give the conversation back to " + handle + ", which then answers what came after the last reply"
	case in.Verb == job.Write && in.KeepAgent:
		return fmt.Sprintf("write to the customer as %s, and leave the conversation as it is", in.By)
	case in.Verb == job.Write:
		return fmt.Sprintf("write to the customer as %s; %s answers nothing there until the conversation is given back", in.By, handle)
	}
	return fmt.Sprintf("give the conversation to %s, and stop any turn that %s is running there", cmp.Or(in.For, in.By), handle)
}
