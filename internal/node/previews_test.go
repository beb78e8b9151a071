package node_test

import (
	"bufio"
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
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/node"
)

// eventStream is a response of server-sent events.
type eventStream struct {
	t     *testing.T
	lines chan string
}

// stream makes a request of a node in a bubble, and takes its events as they come. id is the Idempotency-Key.
func (h *hosted) stream(t *testing.T, line, id, body string) *eventStream {
	t.Helper()
	s, lines := &eventStream{t, make(chan string, 1000)}, bufio.NewScanner(h.openStream(t, line, id, body))
	go func() {
		defer close(s.lines)
		for lines.Scan() {
			s.lines <- lines.Text()
		}
	}()
	return s
}

func (h *hosted) openStream(t *testing.T, line, id, body string) io.Reader {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer " + memoryToken}, "Idempotency-Key": {id}, "Accept": {"text/event-stream"}, "Content-Type": {"application/json"}}
	transport := &http.Transport{DialContext: h.API.Listener.(*memoryListener).dial, DisableKeepAlives: true}
	resp, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { resp.Body.Close() })
	if !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		text, _ := io.ReadAll(resp.Body)
		t.Fatalf("%s: %s %s", line, resp.Status, text)
	}
	return resp.Body
}

// next returns the next event as its name and data, or "" at the end.
func (s *eventStream) next() (event string) {
	for line := range s.lines {
		if field, value, _ := strings.Cut(line, ": "); field == "event" {
			event = value
		} else if field == "data" {
			return event + " " + value
		}
	}
	return ""
}

// expect reads an event for each pattern.
func (s *eventStream) expect(patterns ...string) *eventStream {
	s.t.Helper()
	for _, pattern := range patterns {
		if got := s.next(); !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
			s.t.Fatalf("got %q, want %s", got, pattern)
		}
	}
	return s
}

// story reads the rest as text, with the other events in brackets.
func (s *eventStream) story() string {
	var all strings.Builder
	for event := s.next(); event != ""; event = s.next() {
		name, data, _ := strings.Cut(event, " ")
		var e struct{ Text, Tool, For string }
		if json.Unmarshal([]byte(data), &e); name == "text" {
			all.WriteString(e.Text)
		} else {
			all.WriteString("[" + strings.TrimSpace(name+" "+e.Tool+e.For) + "]")
		}
	}
	return all.String()
}

// narrator does what the words of its mail say, a tenth of a second apart, and writes those that are no order.
type narrator struct{}

func (narrator) Traits() runner.Traits { return runner.Traits{} }

func (narrator) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	var script string
	if json.Unmarshal(req.Events[0].Data, &script) != nil {
		script = "Resumed."
	}
	for word := range strings.FieldsSeq(script) {
		pause := 100 * time.Millisecond
		switch {
		case word == "RECALL":
			calls.Call(ctx, "1", "recall", []byte(`{"query":"x"}`))
		case word == "SEND":
			calls.Call(ctx, "2", "send", []byte(`{"to":"store","data":""}`))
		case word == "FAIL" && req.Attempt == 1:
			return runner.Reply{}, errors.New("the agent fails")
		case word == "CAP":
			return runner.Reply{}, &meter.NoRoomError{Why: "the cap of support", Retry: time.Hour}
		case word == "HANG" && req.Attempt == 1:
			pause = 2 * time.Minute
		case word != strings.ToUpper(word):
			preview.From(ctx).Text(word)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return runner.Reply{}, context.Cause(ctx)
		}
	}

	return runner.Reply{JSON: []byte(`"done"`)}, nil
}

const narratorDoc = `company: {name: Acme}
roles:
  - {handle: store, runner: {exec: [agent]}}
  - {handle: support, runner: {exec: [agent]}, approve: [send], learning: {by: chat}}
`

// watched is a fleet in which one node holds the seats, and callers ask another.
type watched struct {
	*seattest.Fleet
	holder, front *hosted
	with          func(*node.Given)
}

func whileWatched(t *testing.T, doc string, with func(*node.Given), test func(*testing.T, *watched)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &watched{Fleet: newFleet(t), with: with}
		if with == nil {
			w.with = func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return narrator{} } }
		}
		w.holder = boot(t, w.Fleet, "holder", []byte(doc), w.with)
		w.front = boot(t, w.Fleet, "front", nil, func(g *node.Given) {
			g.Config.Node.Roles = slices.DeleteFunc(slices.Clone(g.Config.Node.Roles), func(r string) bool { return r == events.RoleSeats })
		})
		w.Until(func() bool { return w.holder.held() == 2 })
		w.Advance(time.Second)
		test(t, w)
	})
}

const (
	streamMail       = "POST /seats/support/mail?stream=true"
	streamCompletion = "GET /seats/support/completions/m?stream=true"
	acceptedEvent    = `accepted {"id":"\w+","mailSequence":"\d+","completion":null}`
)

func TestPreviewsReachCallersOnAnyNode(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		const done = `completion {"id":"m",.*"outcome":"done".*"reply":"done".*`
		sender := w.front.stream(t, streamMail, "m", `"Hello, RECALL Ada<>. HANG Bye."`)
		sender.expect(acceptedEvent, `text {"text":"Hello,"}`, `step {"tool":"recall"}`, `text {"text":"Ada<>."}`)
		w.front.openStream(t, streamCompletion, "", "") // it never reads
		late := w.holder.stream(t, streamCompletion, "", "").expect(`text {"text":"Hello,"}`, `step .*`, `text {"text":"Ada<>."}`)
		w.front.stream(t, streamCompletion+"&wait=1s", "", "").expect("text .*", "step .*", "text .*", `completion {"id":"m","completion":null,"waiting":{"for":"turn".*`, "")
		const query = `{"query":"subscription {previews(handle: \"support\", eventId: \"m\") {kind text tool completion {reply}}}"}`
		subscriber := w.front.stream(t, "POST /graphql", "", query).expect(`next .*"TEXT","text":"Hello,".*`, `next .*"STEP".*"tool":"recall".*`, `next .*Ada.*`)

		w.front.stream(t, "POST /seats/store/mail?stream=true", "m", `"other"`).story()
		sender.expect(`text {"text":"Bye."}`, done, "")
		late.expect(`text {"text":"Bye."}`, done, "")
		subscriber.expect(`next .*Bye.*`, `next .*"COMPLETION".*"reply":"done".*`, "")
		w.front.stream(t, streamCompletion, "", "").expect(done, "")
		w.front.stream(t, "POST /graphql", "", query).expect(`next .*"COMPLETION".*`, "")

		d := &frontDesk{t: t, node: w.front}
		d.api("POST /seats/suport/mail?stream=true", `{}`, `400 .*did you mean support`)
		d.api("GET /seats/suport/completions/m?stream=true", "", `400 .*did you mean support`)
		d.api("POST /seats/support/mail?stream=yes", `{}`, `400 .*true or false`)
		d.api(streamMail+"&type=news", `{}`, `400 .*runs no turn`)
	})
}

func TestPreviewsResetForANewAttempt(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		retried := regexp.MustCompile(`^\[accepted]One\[reset](\[waiting queue])?OneTwo\[completion]$`)
		if got := w.front.stream(t, streamMail, "f", `"One FAIL Two"`).story(); !retried.MatchString(got) {
			t.Errorf("a retry shows %s", got)
		}
		s := w.front.stream(t, streamMail, "m", `"One HANG Two"`).expect(acceptedEvent, `text {"text":"One"}`)
		w.holder.twin.Kill()
		boot(t, w.Fleet, "next", nil, w.with)
		if got := strings.ReplaceAll(s.story(), "[waiting queue]", ""); got != "[reset]OneTwo[completion]" {
			t.Errorf("after its holder died, the turn shows %s", got)
		}
	})
}

func TestPreviewsSayWhatTheWorkWaitsFor(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		s := w.front.stream(t, streamMail+"&follow=true", "m", `"Asking. SEND"`)
		s.expect(acceptedEvent, `text {"text":"Asking."}`, `step {"tool":"send"}`, `waiting {"for":"person"}`)
		w.Advance(time.Minute)
		w.front.stream(t, streamCompletion+"&follow=true&wait=5s", "", "").expect(`waiting {"for":"person"}`)
		(&frontDesk{t: t, node: w.front}).decide(`approveJob(id: %q)`)
		if got := s.story(); got != "[reset]Resumed.[completion]" {
			t.Errorf("after the approval it shows %s", got)
		}

		w.front.stream(t, streamMail, "first", `"One HANG"`).expect(acceptedEvent, "text .*")
		s = w.front.stream(t, streamMail, "second", `"Two CAP"`)
		s.expect(acceptedEvent, `waiting {"for":"queue"}`, `text {"text":"Two"}`, `reset {}`, `waiting {"for":"cap"}`)
		w.front.stop()
		s.expect(`error {"errors":.*ask another node.*`, "")
	})
}

func TestPreviewsEndWithTheToken(t *testing.T) {
	var tokens atomic.Pointer[graph.Tokens]
	allow := func(token string) {
		parsed, _ := graph.ParseTokens("tokens", token+" admin")
		tokens.Store(parsed)
	}
	allow(memoryToken)
	whileWatched(t, narratorDoc, func(g *node.Given) {
		g.Runner = func(company.Role) runner.Runner { return narrator{} }
		g.API.Tokens = tokens.Load
	}, func(t *testing.T, w *watched) {
		s := w.holder.stream(t, streamMail, "m", `"One HANG Two"`).expect(acceptedEvent, "text .*")
		allow(frontDeskReader)
		s.expect(`error .*UNAUTHENTICATED.*`, "")
	})
}

func TestVisitorsSeeTheirOwnTextAlone(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		in, ada, bob := graph.Intake(w.front.Deps()), identity.OfVisitor("web:ada"), identity.OfVisitor("web:bob")
		mail := events.Mail{Handle: "support", ID: ada.MailID("1"), Type: events.TaskAssigned, Sender: "ada", Data: []byte(`"One RECALL Two"`)}
		ref := intake.Ref{Handle: "support", ID: mail.ID, Follow: true}
		var seen []preview.Event
		show := func(e preview.Event) error { seen = append(seen, e); return nil }
		_, sending := in.Submit(t.Context(), bob, mail)
		if _, err := in.Submit(t.Context(), ada, mail); err != nil {
			t.Fatal(err)
		}
		_, watching := in.Watch(t.Context(), bob, ref, show)
		c, err := in.Watch(t.Context(), ada, ref, show)
		if err != nil || fmt.Sprint(seen, c.Detail.From) != "[{text One} {text Two}] [web:ada]" {
			t.Errorf("she sees %v and %+v, %v", seen, c.Detail, err)
		}
		_, _, reading := in.Read(t.Context(), bob, ref)
		for _, err := range []error{sending, watching, reading} {
			if !errors.Is(err, intake.ErrForbidden) {
				t.Errorf("another visitor gets %v", err)
			}
		}
	})
}

// pacedModel sends the events of a provider's answers 20 ms apart, so that a watcher sees each.
type pacedModel struct{ http.RoundTripper }

func (p pacedModel) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := p.RoundTripper.RoundTrip(r)
	if err == nil {
		resp.Body = pacedBody{resp.Body}
	}
	return resp, err
}

type pacedBody struct{ io.ReadCloser }

func (b pacedBody) Read(p []byte) (int, error) {
	<-time.After(20 * time.Millisecond)
	return b.ReadCloser.Read(p[:min(len(p), 100)])
}

func TestModelsStreamTheirReply(t *testing.T) {
	const key, reply = "key-0123456789", "Your order left today, and will arrive on Monday."
	type answer = modeltest.Answer
	cases := map[string]struct {
		answers []answer
		keys    string
		want    string
	}{
		"reasoning": {[]answer{{Thinking: "§", Text: "<think>§ is due.</think>" + reply}}, "", reply},
		"a call": {
			[]answer{{Text: "Let me look.", Calls: []modeltest.Call{{Name: "recall", Args: `{"query":"§"}`}}}, {Text: reply}}, "",
			`Let me look.\[step recall]\[reset]` + reply,
		},
		"a fallback":   {[]answer{{Text: strings.Repeat("Half. ", 20), Fault: modeltest.Broken}, {Text: reply}}, "", `Half[^[]*\[reset]` + reply},
		"a correction": {[]answer{{Text: `Done. <tool_call>{"name":"recall","arguments":{"query":"§"}}`}, {Text: reply}}, "", `Done. \[reset]` + reply},
		"a review":     {[]answer{{Text: reply}, {Text: "§", Calls: []modeltest.Call{{Name: "verdict", Args: `{"verdict":"done"}`}}}}, ", review: Be strict.", ""},
		"a secret":     {[]answer{{Text: "It is " + key + ", or <b>" + key}}, "", `It is \[secret], or <b>\[secret]`},
	}
	for _, api := range modelAPIs {
		for name, c := range cases {
			t.Run(string(api)+"/"+name, func(t *testing.T) {
				var asked atomic.Int32
				model := modeltest.New(api, func(modeltest.Request) answer { return c.answers[asked.Add(1)-1] })
				withModel(t, api, model, c.keys, key, func(t *testing.T, w *watched) {
					got := w.front.stream(t, streamMail, "m", `{}`).story()
					if !regexp.MustCompile(`^\[accepted]` + c.want + `\[completion]$`).MatchString(got) {
						t.Errorf("got %s, want %s", got, c.want)
					}
				})
			})
		}
	}
}

func TestAModelWhoseTemplateOpensItsReasoningIsHeldBack(t *testing.T) {
	model := modeltest.New(llm.ChatCompletions, func(modeltest.Request) modeltest.Answer {
		return modeltest.Answer{Text: "The customer is rude.\n</think>\n\nGood morning."}
	})
	withModel(t, llm.ChatCompletions, model, "", "key", func(t *testing.T, w *watched) {
		if got := w.front.stream(t, streamMail, "first", `{}`).story(); !strings.HasSuffix(got, "[reset]Good morning.[completion]") {
			t.Errorf("its first answer shows %s", got)
		}
		if got := w.front.stream(t, streamMail, "second", `{}`).story(); got != "[accepted]Good morning.[completion]" {
			t.Errorf("its second answer shows %s", got)
		}
	})
}

// withModel is whileWatched with a model as the agent of support, and as its fallback.
func withModel(t *testing.T, api llm.API, model *modeltest.Server, keys, key string, test func(*testing.T, *watched)) {
	dir := t.TempDir()
	os.WriteFile(filepath.Join(dir, "key"), []byte(key), 0o600)
	doc := fmt.Sprintf(`company: {name: Acme}
providers:
  p: {api: %s, url: %q, key: key}
roles:
  - {handle: store, runner: {echo: {}}}
  - {handle: support, learning: {by: chat}, runner: {model: {prompt: Help., provider: p, name: big, fallback: [{provider: p, name: small}]%s}}}
`, api, model.Chat("").URL, keys)
	whileWatched(t, doc, func(g *node.Given) {
		g.Runner, g.Secrets.Dir = nil, dir
		g.WithProviders(nil, pacedModel{model})
	}, test)
}

func TestRecordsAreReadWithoutAHolder(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		d := &frontDesk{t: t, node: w.front}
		d.api("POST /seats/support/mail?wait=1m&conversation=c", `"RECALL FAIL"`, `200`, "Idempotency-Key", "m")
		d.graphql(`{turnRecord(handle: "support", eventId: "m") {attempt {outcome}}}`, `"completed"`) // at once
		d.api("POST /seats/store/mail?wait=1m", `"Hello"`, `200`, "Idempotency-Key", "other")
		d.graphql(`{attempts(handle: "store") {edges {node {outcome}}}}`, `"completed"`)
		w.holder.stop()
		d.graphql(`{turns(handle: "support") {edges {node {steps {attempt kind tool input error}}}}}`,
			`{"attempt":1,"kind":"call","tool":"recall","input":{"query":"x"}.*"error":"the agent fails".*{"attempt":2,"kind":"ended"`)
		d.graphql(`{turnRecord(handle: "support", eventId: "m") {attempt {number outcome node} missingSteps}}`,
			`\[{"attempt":{"number":1,"outcome":"failed","node":"holder"},"missingSteps":0},{"attempt":{"number":2,"outcome":"completed"`)
		d.graphql(`{attempts(failed: true) {edges {node {eventIds error}}}}`, `"edges":\[{"node":{"eventIds":\["m"],"error":"the agent fails"}}]`)
		page := `{attempts(first: 2%s) {edges {node {handle number}} pageInfo {hasNextPage endCursor}}}`
		cursor := d.graphql(fmt.Sprintf(page, ""), `"store","number":1.*"support","number":2}}].*true,"endCursor":("[^"]+")`)[1]
		d.graphql(fmt.Sprintf(page, ", after: "+cursor), `\[{"node":{"handle":"support","number":1}}].*false`)
		d.graphql(`{attempts(conversation: "none") {edges {cursor}}}`, `"edges":\[]`)
		d.api("POST /graphql", `{"query":"{attempts(handle: \"suport\") {edges {cursor}}}"}`, `200 .*did you mean support`, "Content-Type", "application/json")
	})
}
