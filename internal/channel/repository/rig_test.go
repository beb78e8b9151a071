package repository_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// A rig is a seat, dev at first, on one node after another.
type rig struct {
	*forgetest.GitHub
	t         *testing.T
	repo      events.RepositorySpec
	transport http.RoundTripper
	subjects  events.Subjects
	journal   channeltest.Journal
	store     func(context.Context, events.Mail) (uint64, error) // if not nil, it is called first
	status    func(*channel.Router) repository.StatusDeps        // may be nil
	wire      func(*repository.Pollers)                          // if not nil, it completes them before they start

	pollers *repository.Pollers
	issues  *repository.Issues
	channel *repository.Channel
	stop    func()
	taken   int // how much of sent the test has seen

	mu                sync.Mutex // guards what follows
	seat              string
	others            []company.Role
	secret            string
	sent              []events.Mail
	log               []events.Message // MAIL and DEAD
	jobs              []*job.Record
	completed, erased string
	blocked           string
	ledgerErr, fenced error
	use               health.Use
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, seat: "dev", GitHub: forgetest.NewGitHub(t), secret: forgetest.Token, stop: func() {}}
	r.transport = r.GitHub
	r.repo = events.RepositorySpec{URL: forgetest.GitHubRepository, API: forge.GitHub, Token: "forge", Label: forgetest.Label, Poll: 30_000, CheckRounds: 3}
	r.subjects, _ = events.NewSubjects("test")
	t.Cleanup(func() { r.stop() })

	return r
}

func play(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.restart()
		synctest.Wait()
		test(t, r)
	})
}

func (r *rig) with(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *rig) role() (role company.Role) {
	r.with(func() { role = company.Role{Handle: r.seat, Sandbox: &events.SandboxSpec{Repository: new(r.repo)}} })
	return role
}

func (r *rig) Next(_ context.Context, filter string, from uint64) (events.Message, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.log {
		if m.Seq >= from && strings.HasPrefix(m.Subject, strings.TrimSuffix(filter, "*")) {
			return m, nil
		}
	}
	return events.Message{}, events.ErrNotFound
}

func (r *rig) append(w events.Write, err error) {
	if err != nil {
		r.t.Error(err)
	}
	r.log = append(r.log, events.Message{Seq: uint64(len(r.log) + 1), Subject: w.Subject, Header: w.Header, Data: w.Data})
}

func (r *rig) send(ctx context.Context, m events.Mail) (uint64, error) {
	if r.store != nil {
		if _, err := r.store(ctx, m); err != nil {
			return 0, err
		}
	}
	r.with(func() {
		r.sent = append(r.sent, m)
		r.append(events.EncodeMail(r.subjects, m, "1"))
	})
	return 1, nil
}

func locked[T any](r *rig, field *T) (value T) {
	r.with(func() { value = *field })
	return value
}

func (r *rig) restart() {
	r.stop()
	log := slog.New(slog.DiscardHandler)
	forges := &forge.Clients{Transport: r.transport, Secret: func(context.Context, string) (string, error) { return locked(r, &r.secret), nil }}
	parsed, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: `+r.seat+`, runner: {echo: {}}}]}`))
	r.must(err)
	inForce := func() company.Company {
		c := parsed
		c.Roles = append([]company.Role{r.role()}, locked(r, &r.others)...)
		return c
	}
	router := &channel.Router{
		Outbox: channel.NewOutbox(&r.journal, log),
		Role:   func(context.Context, string) (company.Role, bool) { return r.role(), true },
	}

	jobs := func(string) []*job.Record { return locked(r, &r.jobs) }
	r.channel = &repository.Channel{Forges: forges, Company: inForce, Job: r.job}
	router.Add(r.channel)
	r.issues = &repository.Issues{Forges: forges, Router: router, Company: inForce}
	r.pollers = &repository.Pollers{
		Forges: forges, Company: inForce, Send: r.send, Source: "n:1", Log: log,
		Fence:  func(string, uint64) error { return locked(r, &r.fenced) },
		Health: func(u health.Use) { r.with(func() { r.use = u }) },
		Records: repository.Records{
			Subjects: r.subjects, Mail: r, Dead: r,
			Jobs:    jobs,
			Erased:  func(seat, id string) (bool, error) { return seat == "dev" && id == locked(r, &r.erased), nil },
			Blocked: func(_ context.Context, sender string) (bool, error) { return sender == locked(r, &r.blocked), nil },
			Completed: func(_ context.Context, _, id string) (events.TurnCompleted, bool, error) {
				return events.TurnCompleted{}, id == locked(r, &r.completed), locked(r, &r.ledgerErr)
			},
		},
	}
	if r.wire != nil {
		r.wire(r.pollers)
	}
	r.issues.Records = r.pollers.Records
	if r.status != nil {
		r.pollers.Status = r.status(router)
	}

	established := make(chan struct{})
	close(established)
	seat := r.seat
	held := component.Held{Established: established}
	held.Tenure.Lease.ID = seat
	r.must(r.pollers.Up(r.t.Context(), held))

	r.stop = func() {
		var mode component.Mode
		ctx, cancel := context.WithCancel(context.Background())
		r.must(r.pollers.Down(ctx, seat, mode))
		cancel()
		r.must(router.Outbox.Run(ctx))
	}
}

func (r *rig) job(_ context.Context, _, id string) (job.Record, error) {
	for _, j := range locked(r, &r.jobs) {
		if j.ID() == id {
			return *j, nil
		}
	}
	return job.Record{}, events.ErrNotFound
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) pass(d time.Duration) {
	retry.Sleep(r.t.Context(), d)
	synctest.Wait()
}

func textOf(m events.Mail) string {
	text, _ := outcome.Text(m.Data)
	return text
}

// expect is take after the poller has had time to see everything.
func (r *rig) expect(want ...string) []events.Mail {
	r.t.Helper()
	r.pass(6 * time.Minute)
	return r.take(want...)
}

// take returns the new mail, each of which must contain its text.
func (r *rig) take(want ...string) []events.Mail {
	r.t.Helper()
	mail := locked(r, &r.sent)[r.taken:]
	r.taken += len(mail)

	var got []string
	for _, m := range mail {
		got = append(got, textOf(m))
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		r.t.Fatalf("the seat got %q, want %q; its error is %q", got, want, r.pollers.Unread())
	}

	return mail
}

func (r *rig) labelled(author, labeller string) *forgetest.Issue {
	i := r.Add(forgetest.Issue{By: author, Title: "Greet", Body: "Say hello"})
	r.SetLabel(i, labeller)
	return i
}

// inReview returns issue 1, its pull request, and the job of its label.
func (r *rig) inReview() (issue, pull *forgetest.Issue, _ job.Record) {
	issue = r.labelled("ada", "ada")
	pull = r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})
	return issue, pull, jobOf(r.expect("Greet\n\nSay hello")...)
}

func jobOf(mail ...events.Mail) job.Record {
	j := job.Record{Handle: mail[0].Handle, Kind: events.JobSandbox, State: events.JobRunning, Conversation: mail[0].Conversation, Baggage: mail[0].Baggage}
	for _, m := range mail {
		j.Mail = append(j.Mail, events.JobMail{EventIDs: []string{m.ID}})
	}
	return j
}

func (r *rig) reply(m events.Mail, text string) channel.Post {
	r.t.Helper()
	p := channel.Post{ID: m.ID, To: m.Baggage.ReplyTo, Text: text}

	return r.post(p)
}

func (r *rig) post(p channel.Post) channel.Post {
	r.t.Helper()
	p.Role = r.role()
	p.Seat = p.Role.Handle
	p.Since = time.Now()

	for {
		again, failed := r.issues.Router.Post(r.t.Context(), p)
		r.must(failed)
		if again.IsZero() {
			return p
		}
		retry.Sleep(r.t.Context(), time.Until(again))
	}
}

func (r *rig) background(j job.Record) string {
	r.t.Helper()
	a, err := r.issues.Assign(r.t.Context(), r.repo, j)
	r.must(err)
	return a.Background
}

func (r *rig) propose(j job.Record) (string, error) {
	return r.issues.Propose(r.t.Context(), r.repo, j, func() error { return locked(r, &r.fenced) })
}

func (r *rig) declined(err error, why string) {
	r.t.Helper()
	if declined, ok := errors.AsType[*job.DeclinedError](err); !ok || !strings.Contains(declined.Why, why) {
		r.t.Errorf("got %v, want it declined with %q", err, why)
	}
}

func (r *rig) unassignable(j job.Record, why string) {
	r.t.Helper()
	_, err := r.issues.Assign(r.t.Context(), r.repo, j)
	r.declined(err, why)
}

// has checks that a text has these parts in order. It must lack those that begin with "!".
func (r *rig) has(text string, parts ...string) {
	r.t.Helper()
	rest := text
	for _, part := range parts {
		unwanted, negated := strings.CutPrefix(part, "!")
		ok := !strings.Contains(text, unwanted)
		if !negated {
			_, rest, ok = strings.Cut(rest, part)
		}
		if !ok {
			r.t.Fatalf("want %q in:\n%.2000s", part, text)
		}
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
