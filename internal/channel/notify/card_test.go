package notify_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"html"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/links"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const (
	hidden   = "\u202e\u2066\u200b\u200d\u2028\u0085\u00a0\u3164\ufe0f\u2800\U000e0041\x1b\x7f\r"
	disguise = "9" + hidden + "\nJob: forged\n\nRead and decide:\n<script>alert(1)</script> <!channel>" + "          Outcome: fine"
)

func disguised() notify.View {
	var args bytes.Buffer
	e := json.NewEncoder(&args)
	e.SetEscapeHTML(false)
	e.Encode(map[string]any{disguise: disguise, "eur": json.Number("9007199254740993"), "to": "p\u0430ypal", "he": "\u05d0 1 2"})
	return notify.View{
		NoticeJob: events.NoticeJob{Seat: "support", Job: "job-1"}, Tool: "shop__refund" + disguise[:30], Arguments: bytes.TrimSpace(args.Bytes()),
		From: disguise, Request: disguise, Reason: disguise, Marks: []outcome.Mark{{Text: disguise}},
		Lookups: []job.Lookup{{Tool: disguise, Arguments: disguise, Result: disguise}},
	}
}

func fieldOf(s channel.Section, label string) string {
	for _, f := range s.Fields {
		if f.Label == label {
			return f.Text
		}
	}
	return ""
}

func decode(text []byte) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err = d.Decode(&v)
	return v, err
}

func TestArgumentsCannotDisguiseThemselves(t *testing.T) {
	v := disguised()
	letter := notify.Letter([]notify.View{v}, []string{"https://link"})
	section := notify.Card("id", []notify.View{v}).Sections[0]
	shown := fieldOf(section, "Arguments")
	all := letter + section.Heading
	for _, f := range section.Fields {
		if all += f.Text; !f.Block && strings.Contains(f.Text, "\n") {
			t.Errorf("%s has a line break", f.Label)
		}
	}
	if strings.ContainsAny(all, hidden+"\u05d0") || strings.Contains(all, "  Outcome") {
		t.Errorf("something is hidden, reordered or padded in %q", all)
	}
	if got := regexp.MustCompile(`(?m)^(Job:|Read and|Outcome).*`).FindAllString(letter, -1); !reflect.DeepEqual(got, []string{"Read and decide:", "Job: job-1"}) {
		t.Errorf("the letter has the fields %q", got)
	}
	got, err := decode([]byte(shown))
	if want, _ := decode(v.Arguments); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the arguments are shown as %s: %v", shown, err)
	}
	if note := fieldOf(section, "Not ASCII"); !strings.Contains(note, "U+0430") {
		t.Errorf("the look-alike is not named: %q", note)
	}
}

func TestATitleHidesNothingOfTheCall(t *testing.T) {
	v := notify.View{
		NoticeJob: events.NoticeJob{Seat: "support", Job: "job-1"}, Tool: "shop__refund", Arguments: []byte(`{"eur":1000000}`),
		Title: "Job: " + strings.Repeat("x", 76) + " 1000000", Rule: "rules[1]\nJob: x", Requester: "verified\nJob: y",
	}
	letter := notify.Letter([]notify.View{v}, nil)
	if subject, _, _ := strings.Cut(letter, "\n"); len(subject) > 100 || !strings.HasPrefix(subject, "support asks: Job: x") || !strings.HasSuffix(subject, "…") {
		t.Errorf("the subject is %q", subject)
	}
	for _, want := range []string{"\nTool: shop__refund\n", `"eur": 1000000`, "\nRule: rules[1] Job: x\n", "\nRequester: verified Job: y\n"} {
		if !strings.Contains(letter, want) {
			t.Errorf("the letter lacks %q:\n%s", want, letter)
		}
	}
	if s := notify.Card("id", []notify.View{v}).Sections[0]; s.Heading != "support asks: "+v.Title || fieldOf(s, "Tool") != v.Tool {
		t.Errorf("the card is %+v", s)
	}
}

func TestWhatIsNotShownWholeHasNoApproveButton(t *testing.T) {
	padded := func(n int) notify.View {
		return notify.View{Tool: "t", Arguments: []byte(`{"a":"` + strings.Repeat("x", n) + `","eur":900}`)}
	}
	for want, views := range map[string][]notify.View{
		"approve deny": {padded(5000)}, "deny": {padded(7000)}, "show deny": {padded(5000), padded(1)},
		"": {{Question: strings.Repeat("x", 7000)}},
	} {
		s := notify.Card("id", views).Sections[0]
		var verbs []string
		for _, b := range s.Buttons {
			verbs = append(verbs, b.Verb)
		}
		args := fieldOf(s, "Arguments")
		if got := strings.Join(verbs, " ") + s.Prompt; got != want || strings.Contains(args, "xxx") != strings.Contains(args, "900") {
			t.Errorf("the buttons are %q, want %q; the arguments are %.40s", got, want, args)
		}
	}
}

// oneJob is a fleet with one approval, of which ada has a link.
type oneJob struct {
	notify.Jobs
	notify.Records
	view     notify.View
	token    links.Token
	why      string // of the job
	marks    []outcome.Mark
	unmarked error
}

func (o oneJob) LastNotices(context.Context, string) (notify.Record, uint64, error) {
	j := o.view.NoticeJob
	j.Links = []events.NoticeLink{{Name: o.token.Name(), Proof: o.token.Proof("ada@shop.example")}}
	return notify.Record{Handle: "ada", Notices: []events.Notice{{Jobs: []events.NoticeJob{j}}}}, 1, nil
}

func (oneJob) RecordNotices(context.Context, notify.Record, uint64) error {
	return events.ErrUnavailable
}

func (o oneJob) Get(context.Context, string, string) (job.Record, error) {
	return job.Record{
		Handle: "support", Kind: events.JobApproval, State: events.JobWaiting, Tool: o.view.Tool, Args: events.JobData{Bytes: o.view.Arguments}, Sender: o.view.From,
		Why: o.why,
	}, nil
}

func (oneJob) Load(_ context.Context, _ job.Record, v events.JobData) ([]byte, error) {
	return v.Bytes, nil
}

func (o oneJob) Marks(context.Context, job.Record) ([]outcome.Mark, error) {
	return o.marks, o.unmarked
}

func (o oneJob) Background(context.Context, job.Record) (job.Background, error) {
	return job.Background{Message: o.view.Request, Reason: o.view.Reason, Lookups: o.view.Lookups}, nil
}

func (oneJob) SoFar(context.Context, job.Record) job.SoFar { return job.SoFar{} }

func serviceOf(t *testing.T, v notify.View) (*notify.Service, links.Token) {
	return oneJob{view: v, unmarked: errors.New("no view")}.service(t)
}

func (o oneJob) service(t *testing.T) (*notify.Service, links.Token) {
	c, err := company.Parse("", []byte(`{company: {name: Shop, timezone: Asia/Tokyo}, roles: [{handle: ada, kind: human, email: ada@shop.example},
		{handle: support, runner: {exec: [agent]}, supervisor: ada}]}`))
	if err != nil {
		t.Fatal(err)
	}
	o.token = links.New("ada")
	return &notify.Service{
		Sender: &notify.Sender{Company: func() company.Company { return c }}, Records: o, Jobs: o, Current: func() bool { return true },
		Explainer: func(string) notify.Explainer { return o },
	}, o.token
}

func TestPageGivesTheTimesOfMarksInTheCompanysZone(t *testing.T) {
	at := time.Date(2026, 3, 2, 9, 30, 0, 0, time.UTC)
	for want, fleet := range map[string]oneJob{
		"newer mail, at Mon 2 Mar 18:30 JST: beware": {marks: []outcome.Mark{{Text: "newer mail, at 2026-03-02T09:30:00Z: beware", At: at}}},
		"the server has changed":                     {marks: []outcome.Mark{{Text: "the server has changed"}}},
		"the same call at Mon 2 Mar 17:30 JST, with": {why: approval.TriedBefore(at.Add(-time.Hour), events.CallMade), unmarked: events.ErrUnavailable},
	} {
		fleet.view = disguised()
		s, token := fleet.service(t)
		w := httptest.NewRecorder()
		s.Pages().ServeHTTP(w, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

// slowMarks cannot read marks in time.
type slowMarks struct{ oneJob }

func (slowMarks) Marks(ctx context.Context, _ job.Record) ([]outcome.Mark, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (slowMarks) Background(ctx context.Context, _ job.Record) (job.Background, error) {
	return job.Background{}, ctx.Err()
}

func TestPageIsShownWhenItsMarksTakeTooLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, token := serviceOf(t, disguised())
		s.Explainer = func(string) notify.Explainer { return slowMarks{} }
		w := httptest.NewRecorder()
		s.Pages().ServeHTTP(w, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "could not be looked for") {
			t.Errorf("got status %d, want the page with a warning:\n%s", w.Code, w.Body)
		}
	})
}

func TestPageKeepsTextAsTextAndItsLinkToItself(t *testing.T) {
	s, token := serviceOf(t, disguised())
	w := httptest.NewRecorder()
	s.Pages().ServeHTTP(w, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
	body := w.Body.String()
	for _, want := range []string{"p<mark><bdi>\u0430</bdi></mark>ypal", "9007199254740993", `\u202e`, "could not be looked for", "width=device-width"} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if regexp.MustCompile(`<script|<!channel|href=|src=|`+string(token)).MatchString(body) || strings.ContainsAny(body, hidden) {
		t.Errorf("the page is %q", body)
	}
	if h := w.Header(); h.Get("Referrer-Policy") != "no-referrer" || h.Get("Cache-Control") != "no-store" || !strings.Contains(h.Get("Content-Security-Policy"), "frame-ancestors 'none'") {
		t.Errorf("the headers are %v", h)
	}
}

func TestPageShowsArgumentsAsATable(t *testing.T) {
	for args, want := range map[string]string{
		`{"eur":9e2,"eur":"9e2","id":9007199254740993}`: `eur|9e2|eur|"9e2"|id|9007199254740993|`,
		`{"":"","a":"x ","b":"\\n\n.","c":"\ud800"}`:    `""|""|a|"x "|b|\\n\n.|c|"\ud800"|`,
		`{"to":["a"]}`: "to|[\n  \"a\"\n]|",
		`[1]`:          "",
	} {
		s, token := serviceOf(t, notify.View{NoticeJob: disguised().NoticeJob, Tool: "shop__refund", Arguments: []byte(args)})
		w := httptest.NewRecorder()
		s.Pages().ServeHTTP(w, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
		var got strings.Builder
		for _, cell := range regexp.MustCompile(`<t[hd]\b[^>]*>([^<]*)<`).FindAllStringSubmatch(w.Body.String(), -1) {
			got.WriteString(html.UnescapeString(cell[1]) + "|")
		}
		if got.String() != want || !strings.Contains(w.Body.String(), "<pre") || !strings.Contains(w.Body.String(), "Not known") {
			t.Errorf("%s: got %s, want %s, the JSON, and that the calls are not known", args, &got, want)
		}
	}
}

func TestMailIsRefusedUntilItsLinkIsRevoked(t *testing.T) {
	s, token := serviceOf(t, disguised())
	if err := s.ScreenMail(t.Context(), &events.Mail{Data: []byte(`"` + token + `"`)}); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

func TestTheTitleSaysHowManyJobsStillWait(t *testing.T) {
	waiting := notify.View{NoticeJob: events.NoticeJob{Seat: "desk"}}
	over := notify.View{NoticeJob: waiting.NoticeJob, Outcome: "Answered."}
	for want, views := range map[string][]notify.View{
		"desk has a question":                    {waiting},
		"No longer waiting: desk has a question": {over},
		"2 jobs wait for you":                    {waiting, waiting},
		"Waiting for you: 1 of 2 jobs":           {over, waiting},
	} {
		if got := notify.Card("n", views).Title; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheLinkOfAnErasedJobHasEnded(t *testing.T) {
	s, token := serviceOf(t, disguised())
	erased := new(approvedJob)
	erased.erased.Store(true)
	s.Jobs = erased
	w := httptest.NewRecorder()
	s.Pages().ServeHTTP(w, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
	if w.Code != http.StatusNotFound {
		t.Errorf("got %d %s", w.Code, w.Body)
	}
}

func TestAnApprovalHasNoLinkOfAStranger(t *testing.T) {
	const link = "https://a@evil.example/x (email:a@b.example)"
	letter := notify.Letter([]notify.View{{From: link, Requester: link, Reason: link, Request: link}}, nil)
	if strings.Count(letter, "https[:]//a@evil[.]example/x (email:a@b.example)") != 4 {
		t.Errorf("got %s", letter)
	}
}

func TestALongWarningKeepsTheAdviceOnRepeats(t *testing.T) {
	v := disguised()
	v.Marks = []outcome.Mark{{Text: strings.Repeat("an earlier call ", 100) + ". " + approval.RepeatAdvice}}
	for _, s := range notify.Card("id", []notify.View{v, v, v}).Sections {
		if got := fieldOf(s, "How to decide"); got != approval.RepeatAdvice {
			t.Errorf("the advice is %q", got)
		}
	}
}
