package jobhost_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func payment(eur, memo string) string {
	return `{"data":{"eur":` + eur + `,"memo":"` + memo + `"},"to":"bank"}`
}

func (r *rig) change(id, args string) error {
	_, err := r.operate(operation.DecideJob{ID: id, Verb: string(job.Change), Text: args})
	return err
}

// The arguments are long, so that both versions are stored in parts.
func TestAChangedCallIsMadeByTheNextHolder(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.apply(rigCompany + `    rules: [{tool: send, when: "args.data.eur > 500", then: deny}]` + "\n")
		r.Advance(r.TTL)
		memo := strings.Repeat("x", 2000)
		id := r.suspend("q", "send "+payment("120", memo))
		for args, want := range map[string]errcode.Code{payment("501", memo): errcode.Denied, `[]`: errcode.BadArguments, `{`: errcode.BadArguments} {
			if err := r.change(id, args); !errcode.Is(err, want) || r.job(id).State != events.JobWaiting {
				r.t.Fatalf("%.30s: got %v, want %s and a job that waits", args, err, want)
			}
		}
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.must(nil, r.change(id, payment("49.50", memo)))
		r.must(nil, r.change(id, payment("49.50", memo)))
		_, unchanged := r.decide(id, job.Approve)
		if other := r.change(id, payment("60", memo)); !errcode.Is(other, errcode.AlreadyDecided) || !errcode.Is(unchanged, errcode.AlreadyDecided) {
			r.t.Errorf("later approvals of other arguments got %v and %v", other, unchanged)
		}
		r.takeOver()
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantResume(id, `"outcome":"made"`, `"args":`+payment("49.50", memo), `"requested_args":`+payment("120", memo), `"note":`)
		if _, paid := r.atBank(); len(paid) != 1 || !strings.Contains(string(paid[0].Data), `"eur":49.50`) {
			r.t.Errorf("the bank got %.200v", paid)
		}
	})
}

// A model that asks again for what it first wanted must not get that call beside the changed one unnoticed.
func TestARepeatOfTheRequestFindsTheChangedCall(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", "send "+payment("120", ""))
		r.must(nil, r.change(id, payment("50", "")))
		r.reaches(id, events.JobEnded)
		again := r.suspend("again", "send "+payment("120", ""))
		all, err := jobstore.NewIndex(jobstore.Reader{Store: r.Conn}).Summaries(r.t.Context())
		r.must(nil, err)
		i := slices.IndexFunc(all, func(s *job.Summary) bool { return s.ID() == again })
		if made, _, similar := job.NewApprovals(all).Like(all[i]); len(made) != 1 || made[0].ID() != id || len(similar) > 0 {
			r.t.Errorf("it is like %+v, and similar to %+v", made, similar)
		}
	})
}
