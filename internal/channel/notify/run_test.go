package notify_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const officeDoc = `{company: {name: Shop, url: "https://shop.example", notices_from: desk}, roles: [
	{handle: ada, kind: human, email: ada@shop.example, slack_user: UADA, notify: [%s]}, {handle: bob, kind: human},
	{handle: sales, runner: {echo: {}}, slack: {token: s, app_token: b, allow: []}},
	{handle: desk, runner: {exec: [agent]}, supervisor: ada, slack: {token: t, app_token: a, allow: []},
	 email_account: {address: desk@shop.example, imap: "imaps://m", smtp: "smtps://m", password: p, allow: []}}]}`

// An office is a fleet with one approval that waits for ada, and her channel.
type office struct {
	channel.Defaults
	t *testing.T

	mu         sync.Mutex // guards what follows; the test holds it, except while time passes
	doc        string
	company    company.Company
	job        job.Record // zero once it is erased
	record     notify.Record
	moved      bool  // another node sends
	down       error // of the channel
	unreadable error // of the mail that led to the job
	unwritable error // of the record
	got, log   strings.Builder
}

func withOffice(t *testing.T, via string, test func(*office)) {
	synctest.Test(t, func(t *testing.T) {
		o := &office{t: t, doc: fmt.Sprintf(officeDoc, via), job: job.Record{
			Key: "k", Handle: "desk", Kind: events.JobApproval, State: events.JobWaiting, Tool: "shop__refund",
			Args: events.JobData{Bytes: []byte(`{"photo":"kim-rash.jpg"}`)},
		}}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.revise("", "")
		log := slog.New(slog.NewTextHandler(o, nil))
		s := &notify.Service{
			Sender: &notify.Sender{
				Company: func() company.Company { return read(o, &o.company) }, Slack: o, Email: o, Outbox: channel.NewOutbox(new(channeltest.Journal), log),
			},
			Records: o, Jobs: o, Log: log, Sends: func(string) bool { return !read(o, &o.moved) },
			Explainer: func(string) notify.Explainer { return o },
		}
		go s.Outbox.Run(t.Context())
		go s.Run(t.Context())
		test(o)
	})
}

func (*office) SoFar(context.Context, job.Record) job.SoFar {
	panic("a notice must not read totals or earlier calls")
}

func (*office) Marks(context.Context, job.Record) ([]outcome.Mark, error) { return nil, nil }

func (o *office) Background(context.Context, job.Record) (job.Background, error) {
	return job.Background{Message: "see kim-rash.jpg"}, read(o, &o.unreadable)
}

func read[T any](o *office, field *T) T {
	o.mu.Lock()
	defer o.mu.Unlock()
	return *field
}

func (o *office) revise(from, to string) {
	o.doc = strings.Replace(o.doc, from, to, 1)
	var err error
	if o.company, err = company.Parse("", []byte(o.doc)); err != nil {
		o.t.Fatal(err)
	}
}

// expect lets some minutes pass, in which ada must get what the pattern says.
func (o *office) expect(pattern string) (got string) {
	o.t.Helper()
	o.mu.Unlock()
	retry.Sleep(o.t.Context(), 3*time.Minute)
	synctest.Wait()
	o.mu.Lock()
	got = o.got.String()
	if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		o.t.Errorf("got %s\nwant %s", got, pattern)
	}
	o.got.Reset()
	return got
}

func (o *office) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.log.Write(line)
}

func (o *office) LastNotices(_ context.Context, handle string) (notify.Record, uint64, error) {
	if handle != "ada" {
		return notify.Record{}, 0, events.ErrUnavailable
	}
	return read(o, &o.record), 0, nil
}

func (o *office) RecordNotices(_ context.Context, r notify.Record, _ uint64) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.unwritable == nil {
		o.record = r
	}
	return o.unwritable
}

func (o *office) Summaries(context.Context) ([]*job.Summary, error) {
	return []*job.Summary{job.Summarize(read(o, &o.job), "")}, nil
}

func (o *office) Get(context.Context, string, string) (job.Record, error) {
	return read(o, &o.job), nil
}

func (*office) Load(_ context.Context, _ job.Record, v events.JobData) ([]byte, error) {
	return v.Bytes, nil
}

func (*office) Traits() channel.Traits { return channel.Traits{Resend: channel.SameID} }

func (*office) Audience(company.Role, string) string { return "" }

func (o *office) Send(_ context.Context, p channel.Post) (string, error) {
	return "id", o.take("sent", p)
}

func (o *office) Edit(_ context.Context, _ string, p channel.Post) (gone bool, _ error) {
	return false, o.take("edited", p)
}

// take notes a post as one line.
func (o *office) take(how string, p channel.Post) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.down == nil {
		fmt.Fprintf(&o.got, "%s by %s to %s: %q\n", how, p.Seat, p.To, fmt.Sprint(p.Text, p.Card))
	}
	return o.down
}

func (o *office) deny() {
	o.job.State, o.job.Outcome, o.job.By = events.JobReady, events.JobDenied, "bob"
}
func (o *office) erase() { o.job = job.Record{} }

var errDown = errors.New("down")

func TestWhatChangesWhileAChannelIsDown(t *testing.T) {
	const slack, email = company.ViaSlack, company.ViaEmail
	revise := func(from, to string) func(*office) { return func(o *office) { o.revise(from, to) } }
	for name, c := range map[string]struct {
		via         string
		change      func(*office)
		want, lacks string
	}{
		"nothing":       {email, func(*office) {}, `sent.*https://shop.example/.*kim-rash.*\n`, ""},
		"denied":        {email, (*office).deny, `sent.*No longer waiting.*Denied by bob.*\n`, "link"},
		"erased":        {email, (*office).erase, ``, ""},
		"a card erased": {slack, (*office).erase, `sent.*This job has ended.*\n`, "kim"}, // an attempt may have arrived
		"masked":        {email, func(o *office) { o.job.Change, o.job.Args = "2", events.JobData{Bytes: []byte(`"gone"`)} }, `sent.*gone.*\n`, "photo"},
		"not hers":      {email, revise("supervisor: ada", "supervisor: bob"), `sent.*no longer yours.*\n`, "link"},
		"her address":   {slack, revise("UADA", "UNEW"), `sent by desk to slack:UNEW.*\n`, ""},
		"her channel":   {slack, revise("[slack]", "[email]"), `sent by desk to mailto:ada.*\n`, ""},
		"the seat":      {slack, revise("notices_from: desk", "notices_from: sales"), `sent by sales.*\n`, ""},
		"the node":      {slack, func(o *office) { o.moved = true }, ``, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withOffice(t, c.via, func(o *office) {
				o.down = errDown
				o.expect(``)
				c.change(o)
				o.down = nil
				if got := o.expect(c.want); c.lacks != "" && strings.Contains(got, c.lacks) {
					t.Errorf("got %s", got)
				}
			})
		})
	}
}

func TestACardIsEditedOnceWhenItsJobIsDecided(t *testing.T) {
	withOffice(t, company.ViaSlack, func(o *office) {
		o.expect(`sent.*Approve.*\n`)
		o.expect(``)
		o.deny()
		o.expect(`edited.*Denied by bob.*\n`)
		o.erase()
		o.expect(``)
	})
}

func TestACardIsLeftAloneOnceItsChannelIsNotUsed(t *testing.T) {
	for from, to := range map[string]string{"notices_from: desk": "notices_from: sales", "[slack]": "[]"} {
		withOffice(t, company.ViaSlack, func(o *office) {
			o.expect(`sent.*\n`)
			o.revise(from, to)
			o.deny()
			o.expect(``)
		})
	}
}

func TestOnlyTheNodeThatSendsPlans(t *testing.T) {
	withOffice(t, company.ViaEmail, func(o *office) {
		o.moved = true
		o.expect(``)
		if len(o.record.Notices) > 0 {
			t.Errorf("planned %+v", o.record)
		}
	})
}

func TestALetterHasNoLinkIfTheCompanyHasNoURL(t *testing.T) {
	withOffice(t, company.ViaEmail, func(o *office) {
		o.revise(`url: "https://shop.example", `, "")
		o.expect(`sent.*Decide in the console.*\n`)
	})
}

// The node that sent the letter has left no word of it in the record. New links for it would end hers.
func TestALetterThatArrivedIsNotMadeAgain(t *testing.T) {
	withOffice(t, company.ViaEmail, func(o *office) {
		o.expect(`sent.*\n`)
		o.moved = true
		o.expect(``)
		o.moved, o.record.Notices[0].Done = false, false
		o.expect(``)
		if n := o.record.Notices[0]; !n.Done || len(n.Jobs[0].Links) != 1 {
			t.Errorf("the record has %+v", n)
		}
	})
}

func TestNoLinkIsSentBeforeItIsStored(t *testing.T) {
	withOffice(t, company.ViaEmail, func(o *office) {
		o.unreadable = errDown
		o.expect(``)
		o.unreadable, o.unwritable = nil, errDown
		o.expect(``)
		o.unwritable = nil
		o.expect(`sent.*\n`)
	})
}

func TestAJobThatEndedBeforeAnyAttemptIsNotToldOf(t *testing.T) {
	for _, via := range []string{company.ViaSlack, company.ViaEmail} {
		withOffice(t, via, func(o *office) {
			o.unreadable = errDown
			o.expect(``)
			o.deny()
			o.expect(``)
		})
	}
}

// The node log outlives an erasure.
func TestFailuresLogNothingOfTheCustomer(t *testing.T) {
	withOffice(t, "slack, email", func(o *office) {
		for _, failing := range []*error{&o.unreadable, &o.unwritable, &o.down} {
			*failing = errDown
			o.down = errDown
			o.expect(``)
			*failing = nil
		}
		o.expect(`(sent.*kim-rash.jpg.*\n){2}`)
		if got := o.log.String(); !strings.Contains(got, "notices_delayed person=ada") || !strings.Contains(got, "chat_reply_delayed") || strings.Contains(got, "kim") {
			t.Errorf("logged %s", got)
		}
	})
}

func TestALetterThatIsMadeManyTimesKeepsFewLinks(t *testing.T) {
	withOffice(t, company.ViaEmail, func(o *office) {
		o.down = errDown
		for i := range 5 {
			o.job.Change = fmt.Sprint(i)
			o.expect(``)
		}
		if got := len(o.record.Notices[0].Jobs[0].Links); got != 3 {
			t.Errorf("it has %d links", got)
		}
	})
}
