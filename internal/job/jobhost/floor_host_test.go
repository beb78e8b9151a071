package jobhost_test

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/turn"
)

// floorHost is a Host of the seat dev at epoch 1, which has no turns. Its writes wait until mayWrite is closed.
type floorHost struct {
	*jobhost.Host
	jobhost.Records
	t         *testing.T
	fleet     *seattest.Fleet
	stored    atomic.Pointer[job.Record] // by the newest write
	writes    atomic.Int32
	mayWrite  chan struct{}
	refuses   error        // every write
	onRead    func()       // may be nil
	onMailEnd func() error // runs once the end of MAIL is read; may be nil

	episodes []events.EpisodeRecorded
	calls    []tool.Past // each for one mail
	stops    int         // of the agent's turn
	runs     bool        // that turn does not end

	mu   sync.Mutex
	jobs []*job.Record
}

var floorTenure = commands.Tenure{Lease: events.SeatLease("dev"), Epoch: 1, Owner: "a:00000000"}

func withFloorHost(t *testing.T, test func(*floorHost)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f, established := seattest.New(t, 15*time.Second), make(chan struct{})
		leveltest.Raise(t, f.Conn)
		f.Seats("dev")
		close(established)
		h := &floorHost{t: t, fleet: f, mayWrite: make(chan struct{})}
		h.Host = jobhost.New(jobhost.Deps{
			Store: floorStore{f.Conn, h}, Shell: f.Op, Records: h, Turns: h, Worker: &turn.Worker{Ledger: &notedLedger{}}, Log: (&seattest.Records{}).Logger(),
			Company: func() company.Company { return company.Company{} }, Changed: func(string) {},
		})
		if err := h.Up(t.Context(), component.Held{Tenure: floorTenure, Established: established}); err != nil {
			t.Fatal(err)
		}
		defer h.down()
		test(h)
	})
}

// withJobs runs a test on a floorHost whose writes do not wait.
func withJobs(t *testing.T, name string, test func(*floorHost), jobs ...job.Record) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		withFloorHost(t, func(h *floorHost) {
			close(h.mayWrite)
			for _, j := range jobs {
				h.put(j)
			}
			test(h)
		})
	})
}

func (h *floorHost) down() { _ = h.Down(h.t.Context(), "dev", component.Fenced) }

func (h *floorHost) Jobs(string) []*job.Record {
	if h.onRead != nil {
		h.onRead()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.jobs)
}

// put adds or replaces a job, and starts none of its effects.
func (h *floorHost) put(j job.Record) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if i := slices.IndexFunc(h.jobs, func(old *job.Record) bool { return old.Key == j.Key }); i >= 0 {
		h.jobs[i] = &j
	} else {
		h.jobs = append(h.jobs, &j)
	}
}

func (*floorHost) Settle(context.Context, string) error { return nil }

func (h *floorHost) JobDropped(_, key string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.jobs = slices.DeleteFunc(h.jobs, func(j *job.Record) bool { return j.Key == key })
}

// afterFirstRead has something happen between the host's first look at the jobs and its second.
func (h *floorHost) afterFirstRead(happen func()) {
	var reads atomic.Int32
	h.onRead = func() {
		if reads.Add(1) == 2 {
			happen()
		}
	}
}

func (h *floorHost) StoreJob(ctx context.Context, j job.Record, _ string) (uint64, error) {
	if h.refuses != nil {
		return 0, h.refuses
	}
	select {
	case <-h.mayWrite:
	case <-ctx.Done():
		return 0, events.ErrUnknown
	}
	h.put(j)
	h.stored.Store(&j)
	h.writes.Add(1)
	return 1, nil
}

func (h *floorHost) Episodes(string, string) []events.EpisodeRecorded { return h.episodes }

func (h *floorHost) StopTaken(context.Context, string, string) ([]string, bool) {
	h.stops++
	return nil, h.runs
}

func (h *floorHost) CallsFor(_ string, mail []string) []tool.Past {
	return slices.DeleteFunc(slices.Clone(h.calls), func(c tool.Past) bool { return !slices.Contains(mail, c.Mail[0]) })
}

func (*floorHost) MailWithCalls(string, string) []string { return nil }

func (*floorHost) InheritedPosts(context.Context, string, func(turn.Delivery, uint64)) error {
	return nil
}

func (*floorHost) NoteUndelivered(context.Context, commands.Tenure, string, string) error { return nil }

type floorStore struct {
	broker.Store
	h *floorHost
}

func (s floorStore) Stream(st events.Stream) broker.Stream {
	if st == events.StreamMail {
		return floorMail{s.Store.Stream(st), s.h}
	}
	return s.Store.Stream(st)
}

type floorMail struct {
	broker.Stream
	h *floorHost
}

func (s floorMail) Info(ctx context.Context) (broker.StreamInfo, error) {
	info, err := s.Stream.Info(ctx)
	if s.h.onMailEnd != nil {
		if err := s.h.onMailEnd(); err != nil {
			return broker.StreamInfo{}, err
		}
	}
	return info, err
}

// notedLedger notes completions. It says that all mail has one, so nothing is transcribed.
type notedLedger struct {
	turn.Ledger
	mu  sync.Mutex
	ids []string
}

func (*notedLedger) Completed(context.Context, string, string) (events.TurnCompleted, bool, error) {
	return events.TurnCompleted{}, true, nil
}

func (l *notedLedger) Complete(_ context.Context, _ commands.Tenure, c events.TurnCompleted) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ids = append(l.ids, c.EventIDs...)
	return nil
}

// takenBy returns ada's taking of the conversation "c". It is an escalation if by is "".
func takenBy(by string) job.Record {
	return job.NewTaking("dev", events.RowKey("taking"), "c", job.Customer{Baggage: events.Baggage{ReplyTo: "chat:kim"}}, "ada", by, time.Now())
}

func returned(j job.Record) job.Record { return job.Return(j, "", time.Now()) }

func answeredUpTo(j job.Record, mailEnd uint64) job.Record {
	j.Taking = new(*j.Taking)
	j.Taking.Answer = events.JobAnswer{ID: "reply", By: "ada", MailEnd: mailEnd}
	return j
}

func arrival(id string, seq uint64) job.Arrival {
	m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: "c", Data: asJSON(id)}
	m.Sender, m.Baggage.Chain = "site:"+id, "of-"+id
	return job.Arrival{Mail: m, Seq: seq}
}

// keeping returns j with that mail. The text of mail named "gone" has been erased.
func (h *floorHost) keeping(j job.Record, mail ...job.Arrival) job.Record {
	for _, a := range mail {
		m, err := jobstore.MessageOf(h.Store.Subjects(), a.Mail, time.Now())
		if err != nil {
			h.t.Fatal(err)
		}
		if m.ID == "gone" {
			m.Body = events.JobData{Parts: []string{events.Digest("gone")}}
		}
		m.Seq = a.Seq
		j, _, _ = job.Keep(j, m)
	}
	return j
}

func (h *floorHost) intervene(in job.Intervention) (job.Intervened, error) {
	defer synctest.Wait()
	in.Conversation, in.By = "c", "ada"
	return h.Intervene(h.t.Context(), "dev", 1, in)
}

func (h *floorHost) inbox() (ids []string) {
	for seq := uint64(1); ; seq++ {
		msg, err := h.fleet.Conn.Stream(events.StreamMail).Next(h.t.Context(), h.fleet.Subjects.Mail("dev", events.Inbox), seq)
		if err != nil {
			return ids
		}
		ids, seq = append(ids, msg.Header.Get(events.HeaderID)), msg.Seq
	}
}

// prune runs the host until it has pruned once.
func (h *floorHost) prune() {
	ctx, cancel := context.WithTimeout(h.t.Context(), 11*time.Second)
	defer cancel()
	_ = h.Run(ctx) // it returns the cause of ctx
}
