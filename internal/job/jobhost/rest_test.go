package jobhost_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

const callRefund = `shop__refund {"order":"A-17","eur":90}`

// restShop counts the refunds that reach it. It runs outside the bubble, whose time stands still during a request.
type restShop struct {
	url     string
	refunds atomic.Int64
	after   atomic.Pointer[func()] // a refund was read
}

func newRESTShop(t *testing.T) *restShop {
	s := &restShop{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if got := r.Method + " " + r.URL.Path + " " + string(body); got != `POST /orders/A-17/refunds {"eur":90}` {
			t.Errorf("the shop got %s", got)
		}
		s.refunds.Add(1)
		if after := s.after.Load(); after != nil {
			(*after)()
		}
		io.WriteString(w, "refunded")
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *restShop) company() string {
	return strings.Replace(rigCompany, "approve: [send]", "approve: [shop__refund]\n    servers: [shop]", 1) + fmt.Sprintf(`servers:
  shop: {url: %q, operations: {refund: {method: POST, path: "/orders/{order}/refunds", args: {properties: {order: {}, eur: {}}}}}}
`, s.url)
}

// refund has the agent ask for a refund, approves it, and replaces each node that dies. It returns the job at its end.
func (s *restShop) refund(r *rig, around func(*rigNode, events.Write, func())) job.Record {
	r.apply(s.company())
	r.holds(r.boot(around))
	r.ask("q", callRefund)
	r.until("all is done", func() bool {
		if r.node().dead.Load() {
			r.boot(nil)
		}
		jobs := r.jobs()
		if len(jobs) > 0 && jobs[0].State == events.JobWaiting && len(r.node().Held()) > 0 {
			_, _ = r.decide(jobs[0].ID(), job.Approve)
		}
		return len(jobs) > 0 && !slices.ContainsFunc(jobs, job.Open) && r.count(events.StreamMail, r.Subjects.Mail("dev", "*")) == 0
	})
	r.Advance(4 * r.TTL)
	return r.jobs()[0]
}

func TestAnApprovedPOSTIsMadeOnceWithAKillAfterEachWrite(t *testing.T) {
	t.Parallel()
	outcomes := map[string]int{}
	for killed, writes := true, 1; killed && !t.Failed(); writes++ {
		shop := newRESTShop(t)
		withRig(t, 15*time.Second, func(r *rig) {
			j, made := shop.refund(r, killAfter(writes)), shop.refunds.Load()
			killed = r.nodes[0].dead.Load()
			outcomes[fmt.Sprint(j.Outcome, " ", made)]++
			if made > 1 || j.Outcome != events.JobUnknown && (j.Outcome != events.JobMade || made != 1) {
				t.Errorf("killed after %d writes: %d refunds, and the outcome is %s", writes, made, j.Outcome)
			}
		})
	}
	t.Log(outcomes)
	if outcomes["made 1"] < 10 {
		t.Errorf("the story is too short: %v", outcomes)
	}
}

func TestAnApprovedPOSTIsNotRepeatedIfItsAnswerIsLost(t *testing.T) {
	t.Parallel()
	for name, dies := range map[string]bool{"the server hangs up": false, "the node dies before it records the answer": true} {
		shop := newRESTShop(t)
		if !dies {
			shop.after.Store(new(func() { panic(http.ErrAbortHandler) }))
		}
		withRig(t, 15*time.Second, func(r *rig) {
			j := shop.refund(r, func(n *rigNode, _ events.Write, store func()) {
				if dies && shop.refunds.Load() > 0 {
					n.kill()
				}
				store()
			})
			if made := shop.refunds.Load(); made != 1 || j.Outcome != events.JobUnknown {
				t.Errorf("%s: %d refunds, and the outcome is %s", name, made, j.Outcome)
			}
		})
	}
}

func TestAnApprovalDoesNotFollowItsOperationElsewhere(t *testing.T) {
	t.Parallel()
	shop := newRESTShop(t)
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(shop.company())
		r.takeOver()
		id := r.suspend("q", callRefund)
		r.apply(strings.Replace(shop.company(), "/refunds", "/cancel", 1))
		r.Advance(r.TTL)
		r.must(r.decide(id, job.Approve))
		r.wantResume(id, `"outcome":"failed"`)
		if made := shop.refunds.Load(); made != 0 {
			t.Errorf("%d calls were made", made)
		}
	})
}
