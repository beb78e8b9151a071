package sim_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// team is what the world knows of the requests to its leads.
type team struct {
	mu       sync.Mutex
	requests map[string]*teamRequest // by id; guarded by mu
}

// A teamRequest is a mail to a lead, and all that it causes. Its id is also its conversation.
type teamRequest struct {
	// Constant.
	id, seat   string
	asks       teamQuestions
	colleagues map[string]colleague
	denied     bool // its payment
	wait       time.Duration

	cancelAt time.Time // when an operator tries next; zero for never. For the driver's goroutine alone

	// The rest is guarded by the team's mu. This is from the log:
	chain   string
	asked   map[string]map[string]bool // the ids of each question's mail, by its text
	jobs    map[string]events.JobRecorded
	resumed map[uint64]string // the newest result with which each epoch has resumed the lead

	// This is from the agents and the bank:
	answers    [][]teamAnswer // each time that the lead has read them
	waitsSince time.Time
	payments   int
	receipt    bool // the lead was told that it has paid
	replied    bool // the lead has given its last reply, on a node that had seen no cancellation
}

// colleague is how a seat works on the questions of one request.
type colleague struct {
	rounds int
	fails  bool
}

type teamQuestions struct {
	Questions []teamQuestion `json:"questions"`
	Within    int            `json:"within,omitzero"`
}

type teamQuestion struct {
	To       string `json:"to"`
	Question string `json:"question"`
}

type teamAnswer struct {
	teamQuestion
	Reply  json.RawMessage
	Failed string
}

func (r *teamRequest) report() string { return "the report on " + r.id }

func (t *team) locked(do func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	do()
}

// request returns nil for a conversation that is no request.
func (t *team) request(id string) (r *teamRequest) {
	t.locked(func() { r = t.requests[id] })
	return r
}

func (t *team) all() (all []*teamRequest) {
	t.locked(func() {
		for _, id := range slices.Sorted(maps.Keys(t.requests)) {
			all = append(all, t.requests[id])
		}
	})

	return all
}

func (w *world) hasTeam() bool { return slices.ContainsFunc(w.script.Seats, sim.InTeam) }

// request sends a lead a request. It may ask a colleague more than once.
func (w *world) request(s sim.Step) {
	id := fmt.Sprintf("%s-%d", s.Seat, s.At.Milliseconds())
	if w.team.request(id) != nil {
		return
	}

	draw := drawFor(w.script.Seed, id)
	r := &teamRequest{
		id: id, seat: s.Seat, colleagues: map[string]colleague{}, denied: draw.IntN(6) == 0, wait: time.Duration(draw.IntN(20)) * time.Second,
		asked: map[string]map[string]bool{}, jobs: map[string]events.JobRecorded{}, resumed: map[uint64]string{},
	}
	r.asks.Within = []int{0, 0, 3, 20}[draw.IntN(4)]
	seats := sim.Colleagues()
	for i := range 2 + draw.IntN(3) {
		to := seats[draw.IntN(len(seats))]
		r.asks.Questions = append(r.asks.Questions, teamQuestion{to, fmt.Sprintf("%s/%d?", id, i)})
		r.colleagues[to] = colleague{rounds: []int{0, 1, 3, 12}[draw.IntN(4)], fails: draw.IntN(8) == 0}
	}

	if s.How == "endless" {
		r.wait = job.MaxWait
	}
	if s.How != "" {
		r.cancelAt = time.Now().Add(s.For)
		w.at(r.cancelAt, w.cancelRequests)
	}

	w.team.locked(func() { w.team.requests[id] = r })
	w.post(s.Seat, id, events.TaskAssigned, id)
}

// cancelRequests has an operator cancel the requests whose time has come. She tries again until the log has that.
func (w *world) cancelRequests() {
	for _, r := range w.team.all() {
		if r.cancelAt.IsZero() || r.cancelAt.After(time.Now()) || w.isCancelled(r) {
			continue
		}

		r.cancelAt = time.Now().Add(3 * time.Second)
		mutation := fmt.Sprintf(`mutation { cancelWork(handle: %q, eventId: %q, reason: "as the script says") { __typename } }`, r.seat, r.id)
		if p := w.nextAsked(); p != nil {
			w.note(fmt.Sprintf("%s is asked to cancel %s", p.Self, r.id))
			w.acts.Go(func() { _, _ = p.api.query(w.ctx, mutation) })
		}
	}
}

func (t *team) chainOf(r *teamRequest) (chain string) {
	t.locked(func() { chain = r.chain })
	return chain
}

func (w *world) isCancelled(r *teamRequest) bool { return w.judge.Cancelled(w.team.chainOf(r)) }

// uncancelled describes a request that an operator has yet to cancel, or returns "".
func (w *world) uncancelled() string {
	for _, r := range w.team.all() {
		if !r.cancelAt.IsZero() && !w.isCancelled(r) {
			return "no node has accepted the cancellation of " + r.id
		}
	}

	return ""
}

// sawCancellations takes in events of FLEET that the process has handled.
func (p *process) sawCancellations(batch []events.Message) {
	for _, msg := range batch {
		r, _ := events.Decode(p.w.f.Subjects, msg) // the world's own reader reports errors
		if e, is := r.Event.(events.ChainCancelled); is {
			p.cancellations.LoadOrStore(e.Chain, time.Now())
		}
	}
}

// hasSeenCancelled reports whether the process has handled the request's cancellation before this moment. Within one
// moment, either may come first.
func (p *process) hasSeenCancelled(r *teamRequest) bool {
	at, seen := p.cancellations.Load(events.ChainToken(p.w.team.chainOf(r)))
	return seen && at.(time.Time).Before(time.Now()) && !p.dead.Load()
}

// decidePayment has a person decide an approval of the team, also one whose request is cancelled. Nobody ends its other jobs.
func (w *world) decidePayment(j events.JobRecorded) {
	if j.Kind != events.JobApproval || j.State != events.JobWaiting {
		return
	}

	verb := "approve"
	if w.team.request(j.Conversation).denied {
		verb = "deny"
	}
	w.ask("decide", operation.DecideJob{ID: j.ID(), Verb: verb, Admin: true})
}

func (t *team) mailed(m events.Mail, seq uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.requests[m.Conversation]
	if r == nil {
		return
	}

	if m.ID == r.id {
		r.chain = m.ChainAt(seq)
	}
	var q teamQuestion
	if m.Type == events.A2ARequest && json.Unmarshal(m.Data, &q) == nil {
		if r.asked[q.Question] == nil {
			r.asked[q.Question] = map[string]bool{}
		}
		r.asked[q.Question][m.ID] = true
	}
}

func (t *team) logged(event events.Event) {
	j, is := event.(events.JobRecorded)
	if !is {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.requests[j.Conversation]; r != nil {
		r.jobs[j.ID()] = j
		if j.State == events.JobResuming {
			r.resumed[j.Epoch] = job.FinishedID(j.ID())
		}
	}
}
