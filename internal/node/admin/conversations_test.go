package admin_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// intervened notes the interventions that reach a holder. Its seat changes hands during the first.
type intervened struct {
	waitingApproval
	got []job.Intervention
}

func (h *intervened) Intervene(_ context.Context, _ string, _ uint64, in job.Intervention) (job.Intervened, error) {
	h.got = append(h.got, in)
	if len(h.got) == 1 {
		return job.Intervened{}, errcode.New(errcode.HolderUnavailable, "it is changing hands")
	}
	return job.Intervened{UnderWay: []job.UnderWay{{Kind: "CALL"}, {Kind: "SANDBOX", ID: "job-1"}}}, nil
}

func TestAnInterventionReachesTheHolderInTheCallersName(t *testing.T) {
	for would, in := range map[string]job.Intervention{
		"give the conversation to ann":        {Verb: job.Take, By: "somebody else", KeepAgent: true},
		"give the conversation back":          {Verb: job.GiveBack},
		"dev answers nothing there":           {Verb: job.Write},
		"and leave the conversation as it is": {Verb: job.Write, KeepAgent: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			o, holder := holderOfDev(t, true), &intervened{}
			o.Jobs = holder
			done, err := o.Operate(t.Context(), operation.Act{Actor: "ann", DryRun: true}, operation.Intervene{Handle: "dev", Intervention: in})
			if err != nil || !strings.Contains(done.Would, would) || holder.got[1].By != "ann" || !holder.got[1].DryRun {
				t.Fatalf("it would %s; %v; the holder got %+v", done.Would, err, holder.got)
			}
			if u := done.UnderWay; len(u) != 2 || u[0].ID != nil || u[1].ID == nil {
				t.Errorf("under way: %+v", u)
			}
		})
	}
}

func TestACommandWithoutAnInterventionIsRefused(t *testing.T) {
	o := admin.Operator{Deps: admin.Deps{Jobs: &intervened{}}}
	if err := o.InterveneWithNothing(t.Context()); !errcode.Is(err, errcode.Unreadable) {
		t.Errorf("got %v", err)
	}
}
