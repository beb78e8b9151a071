package notify_test

import (
	"context"
	"html"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// editedJob is oneJob after an edit of its record.
type editedJob struct {
	oneJob
	edit func(*job.Record)
}

func (e editedJob) Get(ctx context.Context, seat, id string) (job.Record, error) {
	j, err := e.oneJob.Get(ctx, seat, id)
	e.edit(&j)
	return j, err
}

// pageOf returns the page of an edited job, whose seat has these keys too.
func pageOf(t *testing.T, keys string, edit func(*job.Record)) string {
	t.Helper()
	c, err := company.Parse("", []byte(`{company: {name: Shop}, roles: [{handle: ada, kind: human, email: ada@shop.example},
		{handle: support, runner: {exec: [agent]}, supervisor: ada, `+keys+`}]}`))
	if err != nil {
		t.Fatal(err)
	}
	o := oneJob{view: notify.View{NoticeJob: events.NoticeJob{Seat: "support", Job: "job-1"}, Tool: "shop__refund", Arguments: []byte(`{"eur":50}`)}}
	s, token := o.service(t)
	s.Jobs, s.Company = editedJob{o, edit}, func() company.Company { return c }
	w := httptest.NewRecorder()
	s.Pages().ServeHTTP(w, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
	return html.UnescapeString(w.Body.String())
}

func TestPageSaysWhoAskedAndWhatWasApproved(t *testing.T) {
	const ruled, titled = "rules: [{tool: send, then: deny}]", `approval_titles: {shop__refund: "Refund {eur}"}`
	claimed := func(j *job.Record) { j.Baggage.Requester = events.Requester{Sender: "kim"} }
	verified := func(j *job.Record) { j.Baggage.Requester = events.Requester{User: "42", Issuer: "web:support"} }
	approved := func(j *job.Record) { j.State, j.Approved, j.By = events.JobReady, true, "bob" }
	changed := func(j *job.Record) { approved(j); j.Requested = job.Text(`{"eur":120}`) }
	for name, c := range map[string]struct {
		keys       string
		edit       func(*job.Record)
		has, lacks string
	}{
		"a verified user":     {"", verified, `verified by web:support as the user "42"`, "not verified"},
		"a claimed sender":    {ruled, claimed, "not verified", "verified by"},
		"no rule asks":        {"", claimed, "Arguments", "Requester"},
		"the rule that asked": {ruled, func(j *job.Record) { j.Rule = "rules[0]" }, "<code>rules[0]</code>", "Approved"},
		"a title":             {titled, claimed, "Arguments of <code>shop__refund</code>", "asks to call"},
		"approved as asked":   {"", approved, "Approved by bob.", "changed"},
		"approved as changed": {"", changed, "Approved by bob, with changed arguments.", "Approved by bob."},
	} {
		if page := pageOf(t, c.keys, c.edit); !strings.Contains(page, c.has) || strings.Contains(page, c.lacks) {
			t.Errorf("%s: want %q and no %q in\n%s", name, c.has, c.lacks, page)
		}
	}
}

func TestTheSubjectOfANewLinkIsShort(t *testing.T) {
	letter := notify.Letter([]notify.View{{Tool: "shop__refund", Title: strings.Repeat("x", 200), Renewed: true}}, nil)
	if subject, _, _ := strings.Cut(letter, "\n"); len(subject) > 100 || !strings.HasSuffix(subject, "…") {
		t.Errorf("the subject is %q", subject)
	}
}
