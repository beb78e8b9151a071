package jobhost_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// madeBy lists the jobs that mark a job as having made its call.
func (r *rig) madeBy(id string) []*job.Summary {
	all, err := jobstore.NewIndex(jobstore.Reader{Store: r.Conn}).Summaries(r.t.Context())
	r.must(nil, err)
	made, _, _ := job.NewApprovals(all).Like(all[slices.IndexFunc(all, func(s *job.Summary) bool { return s.ID() == id })])
	return made
}

func TestErasureKeepsTheMarkOfASharedJobsCall(t *testing.T) {
	const refund = `shop__refund {"For":"the poster"}`
	for name, c := range map[string]struct {
		writers                                  []string
		joins, waits, hangs, slow, off, restored bool
		marks                                    int
	}{
		"after the resume":     {writers: []string{"zelda", "boris"}, marks: 1},
		"during the resume":    {writers: []string{"boris", "zelda"}, slow: true, marks: 1},
		"during the call":      {writers: []string{"zelda", "boris"}, hangs: true, marks: 1},
		"nobody has the seat":  {writers: []string{"zelda", "boris"}, hangs: true, off: true, marks: 1},
		"he has joined":        {writers: []string{"zelda", "boris"}, joins: true, marks: 1},
		"she has joined":       {writers: []string{"boris", "zelda"}, joins: true, marks: 1},
		"before the approval":  {writers: []string{"zelda", "boris"}, waits: true},
		"after a restore":      {writers: []string{"zelda", "boris"}, waits: true, restored: true, marks: 1},
		"the job is hers only": {writers: []string{"zelda"}},
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, 15*time.Second, func(r *rig) {
				s := &shop{hangs: map[bool]string{true: "the poster"}[c.hangs]}
				s.open(r)
				doc := strings.Replace(sharedCompany, "    approve: [send]\n", "    approve: [shop__refund]\n%s", 1)
				r.apply(fmt.Sprintf(doc, ""))
				r.onTurn(func(ctx context.Context, req runner.Request, _ runner.Calls) error {
					if c.slow && req.Resume != nil {
						<-ctx.Done()
					}
					return ctx.Err()
				})
				if r.model.Store(c.joins); c.joins {
					r.takeOver()
				}
				for _, who := range c.writers {
					if id := r.writeAs(who, "c", refund); c.joins {
						r.completion(id)
					}
				}
				r.takeOver()
				r.until("a job waits", func() bool { return len(r.jobs()) == 1 })
				if !c.waits {
					r.must(r.decide(r.jobs()[0].ID(), job.Approve))
					r.until("the call is made", func() bool { return s.count("the poster") == 1 })
				}
				if c.restored {
					r.node().kill()
					j := r.jobs()[0]
					j.Why = "restored from a backup"
					storeAt(t, r.Fleet, j.Epoch, j)
					r.takeOver()
				}

				if c.off {
					r.node().kill()
					r.apply(fmt.Sprintf(doc, "    placement: {node: nowhere}\n"))
					r.boot(nil)
				}
				r.until("she is erased", r.erase("chat:zelda"))
				r.wantGone("zelda")
				hasArgs := func(j job.Record) bool {
					return strings.Contains(string(j.Args.Bytes)+string(j.Result.Bytes), "poster")
				}
				if left := r.jobs(); len(left) != c.marks || slices.ContainsFunc(left, hasArgs) {
					t.Fatalf("left: %+v", left)
				}
				r.apply(fmt.Sprintf(doc, ""))
				again := r.request(events.Mail{ID: "again", Sender: "chat:boris", Conversation: "c"}, refund)
				if made := r.madeBy(again); len(made) != c.marks {
					t.Errorf("his second request has %d marks, want %d", len(made), c.marks)
				}
			})
		})
	}
}

func TestABlankJobExpiresUnderAHolderThatNeverReadIt(t *testing.T) {
	withRig(t, time.Hour, func(r *rig) {
		r.takeOver()
		r.post(events.Mail{ID: "wake", Data: []byte(`1`)})
		r.completion("wake")
		for key, age := range map[string]time.Duration{"old": 8 * 24 * time.Hour, "new": time.Hour} {
			then := time.Now().Add(-age)
			r.must(nil, r.Op.KeepJob(r.t.Context(), job.Blank(job.Record{Handle: "dev", Key: key, Tool: key, Created: then}, "digest", "digest", then)))
		}
		r.Advance(25 * time.Hour) // holders sweep once a day
		r.until("only the new one is left", func() bool { left := r.jobs(); return len(left) == 1 && left[0].Tool == "new" })
	})
}
