package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	frontDeskColleagues = `company: {name: Acme}
roles:
  - {handle: ada, kind: human, slack_user: UADA}
  - {handle: store, runner: {echo: {}}}
`
	frontDeskDoc = frontDeskColleagues + `  - handle: support
    runner: {exec: [agent]}
    approve: [send]
    slack: {token: BOT, signing_secret: signing, allow: ["*"]}
`
	frontDeskReader = "token-that-may-only-read"
)

// frontDesk is a fleet whose seat support is reached from outside. Its agent does what the mail's text says.
type frontDesk struct {
	*seattest.Fleet
	t     *testing.T
	slack *slacktest.Proxy
	node  *hosted // the newest
	boots int
	doc   string

	tracer tracing.Tracer // of nodes that boot

	mu    sync.Mutex
	turns []runner.Request // of support
}

func atFrontDesk(t *testing.T, moreKeys string, test func(*testing.T, *frontDesk)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, slack: slacktest.NewProxy(&slacktest.Workspace{}), doc: frontDeskDoc + moreKeys}
		d.boot([]byte(d.doc), "BOT", "signing")
		d.Until(func() bool { return d.node.held() == 2 })
		test(t, d)
	})
}

// boot starts a node with these secrets, each of which has its name as its value.
func (d *frontDesk) boot(doc []byte, secrets ...string) {
	dir := d.t.TempDir()
	for _, name := range secrets {
		os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600)
	}
	tokens, err := graph.ParseTokens("tokens", "ops:"+memoryToken+" admin\nviewer:"+frontDeskReader+" read")
	if err != nil {
		d.t.Fatal(err)
	}
	d.boots++
	d.node = boot(d.t, d.Fleet, fmt.Sprint("n", d.boots), doc, func(g *node.Given) {
		if g.TraceWith(d.tracer); strings.Contains(d.doc, "\nestate:") {
			g.Config.Node.Roles = append(slices.Clip(g.Config.Node.Roles), "data")
		}
		g.Hooks, g.Secrets.Dir, g.Config.Slack.URL, g.SlackTransport = newMemoryListener(), dir, slacktest.URL, d.slack
		g.Runner, g.API.Tokens = func(company.Role) runner.Runner { return d }, func() *graph.Tokens { return tokens }
	})
}

// unapproved runs fn while support may wake its colleagues without approval.
func (d *frontDesk) unapproved(fn func()) {
	d.node.apply(d.t, []byte(strings.Replace(d.doc, "    approve: [send]\n", "", 1)))
	d.Advance(time.Second)
	fn()
	d.node.apply(d.t, []byte(d.doc))
	d.Advance(time.Second)
}

// failOver kills the node, and waits until a new one has its seats.
func (d *frontDesk) failOver() {
	d.node.twin.Kill()
	d.boot(nil, "BOT", "signing")
	d.Until(func() bool { return d.node.held() == 2 })
}

func (*frontDesk) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (d *frontDesk) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if req.Seat != "support" {
		return runner.Reply{JSON: []byte(`"in stock"`)}, nil
	}
	d.mu.Lock()
	d.turns = append(d.turns, req)
	d.mu.Unlock()
	if strings.HasPrefix(req.Events[0].ID, "web:") { // an answer in no time could overtake the transcript's entry of its message
		d.Advance(time.Millisecond)
	}
	var data struct{ Text, Reply string }
	json.Unmarshal(req.Events[len(req.Events)-1].Data, &data)
	switch verb, to, _ := strings.Cut(data.Text, " "); {
	case verb == "ask":
		calls.Call(ctx, "1", "ask", []byte(`{"to":"`+to+`","question":"Well?"}`))
	case verb == "withdraw":
		calls.Call(ctx, "1", "withdraw", []byte(`{"job":"`+to+`"}`))
		runner.Echo{Delay: time.Second}.Run(ctx, req, calls) // the job ends before this turn
	case data.Text == "send later" && req.Attempt == 1:
		return runner.Reply{}, errors.New("the model is down")
	case verb == "send":
		calls.Call(ctx, "1", "send", []byte(`{"to":"store","data":1}`))
	case verb == "fail" && req.Epoch == 1:
		return runner.Reply{}, errors.New("the agent fails")
	case verb == "overspend", data.Reply == "overspend" && req.Epoch == 1:
		return runner.Reply{}, &meter.NoRoomError{Why: "exhausted", Exhausted: true, Retry: 10 * time.Second}
	case verb == "panic":
		panic("the agent panics")
	case verb == "slow":
		if _, err := (runner.Echo{Delay: 25 * time.Second}).Run(ctx, req, calls); err != nil {
			return runner.Reply{}, err
		}
	}

	return runner.Reply{JSON: fmt.Appendf(nil, `{"text":"re: %s"}`, data.Text+data.Reply)}, nil
}

func (d *frontDesk) ran() []runner.Request {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.turns)
}

// request returns the status and the body of the response, as one text.
func (l *memoryListener) request(line, body string, h http.Header) string {
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
	r.Header = h
	transport := &http.Transport{DialContext: l.dial}
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(r)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", strings.TrimSpace(string(text)))
}

// api calls the API, and returns the groups of the pattern that the response must match. headers are pairs.
func (d *frontDesk) api(line, body, pattern string, headers ...string) []string {
	d.t.Helper()
	h := http.Header{"Authorization": {"Bearer " + memoryToken}}
	for pair := range slices.Chunk(headers, 2) {
		h.Set(pair[0], pair[1])
	}
	got := d.node.API.Listener.(*memoryListener).request(line, body, h)
	groups := regexp.MustCompile("^" + pattern).FindStringSubmatch(got)
	if groups == nil {
		d.t.Fatalf("%s %.80s: got %s, want %s", line, body, got, pattern)
	}
	return groups
}

func (d *frontDesk) graphql(query, pattern string) []string {
	d.t.Helper()
	return d.api("POST /graphql", fmt.Sprintf(`{"query":%q}`, query), `200 {"data".*`+pattern, "Content-Type", "application/json")
}

// decide runs a mutation, in which %q is the id, on the job that waits.
func (d *frontDesk) decide(mutation string) {
	d.t.Helper()
	id := d.graphql(`{jobs(states: [WAITING]) {edges {node {id}}}}`, `"(job-[^"]+)"`)[1]
	d.graphql("mutation {"+fmt.Sprintf(mutation, id)+" {... on Refused {message}}}", `:{}`)
}

func TestPlainHTTP(t *testing.T) {
	atFrontDesk(t, "", func(_ *testing.T, d *frontDesk) {
		const post, get = "POST /seats/support/mail", "GET /seats/support/completions/"
		d.api(get+"a%2Fb?wait=1s", "", `404 .*NOT_FOUND`)
		d.api(post, `{"text":"slow"}`, `202 {"id":"a/b","mailSequence":"\d+","completion":null}`, "Idempotency-Key", "a/b", "Reply-To", "slack:C1")
		d.api(post+"?wait=1s", `{"text":"slow"}`, `202 .*"completion":null`, "Idempotency-Key", "a/b")
		d.api(get+"a%2Fb?wait=PT1M", "", `200 {"id":"a/b","completion":{"handle":"support",.*"epoch":"1".*re: slow`, "Authorization", "Bearer "+frontDeskReader)
		d.expectPosts("C1", "")
		d.api(post+"?wait=1m&type=external_notification&conversation=c", `{"text":"panic"}`, `200 .*"outcome":"failed"`)
		for _, query := range []string{"wait=soon", "wait=11m", "wait=0s", "wiat=1s", "follow=maybe", "type=", "type=news&wait=1s", "conversation=a%0D%0Areply-to:x", "wait=1s&wait=2s", "%"} {
			d.api(post+"?"+query, `{}`, `400 .*BAD_REQUEST`)
		}
		d.api(post, `{`, `400 .*not JSON`)
		d.api(post, strings.Repeat(" ", events.MaxMailData)+"1", `413`)
		d.api(post, `{}`, `403`, "Authorization", "Bearer "+frontDeskReader)
		d.api(post, `{}`, `401`, "Authorization", "")
		d.api("POST /seats/suport/mail", `{}`, `400 .*did you mean support`)
		d.api("POST /seats/support.control/mail", `{}`, `400`)
		d.api("POST /seats/ada/mail", `{}`, `400 .*human_seat`)
		d.node.twin.Conn.Faults.DropAnswer(events.StreamMail, d.Subjects.Mail("store", events.Inbox), 10_000)
		d.api("POST /seats/store/mail", `{}`, `503 .*"id":"k"`, "Idempotency-Key", "k")
	})
}

func TestHTTPWaitLosesItsNode(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		const post = "POST /seats/support/mail?wait=5m"
		time.AfterFunc(time.Second, d.node.twin.Kill)
		d.api(post, `{"text":"slow"}`, `202`, "Idempotency-Key", "k")
		d.failOver()
		completion := d.api(post, `{"text":"slow"}`, `200 .*("completion".*re: slow.*)`, "Idempotency-Key", "k")[1]
		// The copy may be skipped only after its sender has had the answer.
		same := strings.Replace(regexp.QuoteMeta(completion), `"skipped":false`, `"skipped":\w+`, 1)
		d.api("GET /seats/support/completions/k", "", `200 .*`+same)
		if d.Advance(5 * time.Second); len(d.ran()) != 2 {
			t.Errorf("%d turns, want the one that was killed and its rerun", len(d.ran()))
		}
	})
}

func TestHTTPFollowsQuestionsAndJobs(t *testing.T) {
	atFrontDesk(t, "", func(_ *testing.T, d *frontDesk) {
		const post, get = "POST /seats/support/mail?wait=5s&follow=true", "GET /seats/support/completions/"
		d.api(post, `{"text":"ask store"}`, `202`, "Idempotency-Key", "q")
		d.decide(`approveJob(id: %q)`)
		d.api(get+"q?follow=true&wait=5s", "", `200 .*re: in stock`)
		d.unapproved(func() { d.api(post, `{"text":"ask store"}`, `200 {"id":"q2".*re: in stock`, "Idempotency-Key", "q2") })
		d.api(get+"q2", "", `200 .*"asked"`)
		for id, c := range map[string][2]string{"yes": {`answerJob(id: %q, text: "yes")`, `re: yes`}, "no": {`cancelJob(id: %q)`, `"outcome":"(failed|stopped)"`}} {
			d.api(post, `{"text":"ask ada"}`, `202`, "Idempotency-Key", id)
			d.api(get+id+"?follow=true", "", `404`)
			d.decide(c[0])
			d.api(get+id+"?follow=true&wait=5s", "", `200 .*`+c[1])
			d.graphql(`{lastCompletion(handle: "support", eventId: "`+id+`") {outcome reply}}`, c[1])
		}
	})
}

// TestSchedulerDuty runs a schedule on whole nodes, through a busy seat, a pause and a crash.
func TestSchedulerDuty(t *testing.T) {
	atFrontDesk(t, "    schedules: [{name: s, every: 20s, data: {text: slow}, post_to: C1}]\n", func(t *testing.T, d *frontDesk) {
		until := func(seconds int) { d.Advance(time.Until(time.Date(2000, 1, 1, 0, 0, seconds, 0, time.UTC))) }
		until(50)
		d.Op.Pause(t.Context(), "support", false, "a break", "ops")
		until(62)
		d.Op.Resume(t.Context(), "support", "over", "ops")
		d.node.twin.Conn.Faults.DropWrite(events.StreamFleet, d.Subjects.Schedule("support", "s"), 1000)
		until(81)
		d.failOver()
		until(110)
		var got []string
		for _, r := range d.History(events.StreamFleet, d.Subjects.Schedule("support", "s")) {
			got = append(got, string(r.Event.(events.ScheduleFired).Outcome))
		}
		if want := "sent skipped_busy skipped_paused sent skipped_busy"; strings.Join(got, " ") != want {
			t.Errorf("got %q, want %s", got, want)
		}
		if e := d.ran()[0].Events[0]; e.ID != "schedule:s:2000-01-01T00:00:20Z" || e.Time.Second() != 20 {
			t.Errorf("the first mail is %s, sent at %v", e.ID, e.Time)
		}
		d.graphql(`{schedules {edges {node {next lastDue lastOutcome}}}}`, `00:02:00.*00:01:40.*skipped_busy`)
		d.graphql(`mutation {runSchedule(handle: "support", name: "s") {id}}`, `"id"`)
		d.node.apply(t, []byte(frontDeskDoc))
		until(170)
		d.expectPosts("C1", "", "re: slow", "re: slow", "re: slow")
		if d.node.logs.Count(`duty_released .*duty=scheduler`) != 1 {
			t.Error("the duty is held without schedules")
		}
	})
}

// BenchmarkSendOverHTTP sends mail to a paused seat through both routes in turn, from 16 callers.
func BenchmarkSendOverHTTP(b *testing.B) {
	n := twoNodes(b)[0]
	seat, token := fleettest.SeatName(0), fleettest.Client(b, n.URL()).Token
	n.Shell().Pause(b.Context(), seat, false, "only sending is measured", "ops")
	transport := &http.Transport{MaxIdleConnsPerHost: 16}
	defer transport.CloseIdleConnections()
	const callers, each = 16, 20
	burst := func(path, body string) time.Duration {
		began := time.Now()
		var all sync.WaitGroup
		for range callers {
			all.Go(func() {
				for range each {
					r, _ := http.NewRequest(http.MethodPost, n.URL()+path, strings.NewReader(body))
					r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
					resp, err := transport.RoundTrip(r)
					if err != nil {
						b.Error(err)
						return
					}
					if text, _ := io.ReadAll(resp.Body); resp.Body.Close() != nil || !strings.Contains(string(text), `"mailSequence":"`) {
						b.Errorf("%s", text)
					}
				}
			})
		}
		all.Wait()
		return time.Since(began)
	}
	var plain, graphql time.Duration
	for b.Loop() {
		plain += burst("/seats/"+seat+"/mail", `{"text":"hello"}`)
		graphql += burst("/graphql", `{"query":"mutation($d: JSON!) {sendMessage(handle: \"`+seat+`\", type: \"task_assigned\", data: $d) {id mailSequence}}","variables":{"d":{"text":"hello"}}}`)
	}
	b.ReportMetric(float64(b.N*callers*each)/plain.Seconds(), "plain/s")
	b.ReportMetric(float64(b.N*callers*each)/graphql.Seconds(), "graphql/s")
}

// BenchmarkIdleSchedules measures a whole idle node of 400 seats, without schedules and with 10,000 that are not due.
func BenchmarkIdleSchedules(b *testing.B) {
	const seats = 400
	for _, each := range []int{0, 25} {
		b.Run(fmt.Sprint(seats*each), func(b *testing.B) {
			var schedules []byte
			for i := range each {
				schedules = fmt.Appendf(schedules, "{name: s%d, cron: '%[1]d 9 29 2 *'},", i)
			}
			doc := []byte("company: {name: Acme, timezone: Europe/Berlin}\nroles:\n")
			for i := range seats {
				doc = fmt.Appendf(doc, "  - {handle: s%d, runner: {echo: {}}, schedules: [%s]}\n", i, schedules)
			}
			awaitShares(b, time.Minute, []*hosted{hostNode(b, defaultNode(b), doc)}, seats)
			<-time.After(3 * time.Second) // for the rest of the start
			before := cpuTime(b)
			for b.Loop() {
				<-time.After(time.Second)
			}
			b.ReportMetric(100*float64(cpuTime(b)-before)/float64(b.Elapsed()), "%core")
		})
	}
}
