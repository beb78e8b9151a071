package node_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// modelRequest is what a provider was asked.
type modelRequest struct {
	host, key, body string
	tools           []string
	results         int
}

func (r modelRequest) reflects() bool { return strings.Contains(r.body, events.ReflectionDue) }

// providers answer in memory, in OpenAI's protocol for chat.
type providers struct {
	// answer returns the assistant's message, or a status and its Retry-After.
	answer func(modelRequest) (message string, status int, after string)

	mu    sync.Mutex
	asked []modelRequest
}

func (p *providers) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	var sent struct {
		Tools []struct{ Function struct{ Name string } }
	}
	if err != nil || json.Unmarshal(body, &sent) != nil {
		return nil, fmt.Errorf("unreadable request %q", body)
	}
	req := modelRequest{host: r.URL.Host, key: r.Header.Get("Authorization"), body: string(body), results: strings.Count(string(body), `"role":"tool"`)}
	for _, t := range sent.Tools {
		req.tools = append(req.tools, t.Function.Name)
	}
	p.mu.Lock()
	p.asked = append(p.asked, req)
	p.mu.Unlock()
	message, status, after := `{"content":"Done."}`, 0, ""
	if p.answer != nil {
		message, status, after = p.answer(req)
	}
	text := `{"choices":[{"message":` + message + `}],"usage":{"prompt_tokens":1000,"completion_tokens":100}}`
	if status != 0 {
		text = `{"error":{"message":"Not now, ` + req.key + `"}}`
	}
	header := http.Header{"Content-Type": {"application/json"}, "Retry-After": {after}}
	return &http.Response{StatusCode: max(status, http.StatusOK), Header: header, Body: io.NopCloser(strings.NewReader(text))}, nil
}

func (p *providers) requests() []modelRequest {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.asked)
}

// hosts lists where the requests went.
func (p *providers) hosts() string {
	var hosts []string
	for _, r := range p.requests() {
		hosts = append(hosts, strings.TrimSuffix(r.host, ".example"))
	}
	return strings.Join(hosts, " ")
}

const firstKey = "the-key-of-first"

// boot starts a node of a company with these roles. It has the key of the provider first if keyed is set.
func (p *providers) boot(t *testing.T, f *seattest.Fleet, id, roles string, keyed bool) *hosted {
	t.Helper()
	dir := t.TempDir()
	if keyed {
		if err := os.WriteFile(filepath.Join(dir, "first-key"), []byte(firstKey), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	doc := `company: {name: Acme}
providers:
  first: {api: openai-chat, url: "http://first.example/v1", key: first-key, concurrency: 2}
  second: {api: openai-chat, url: "http://second.example/v1"}
  openai: {api: openai-chat}
roles: [` + roles + `]`
	return boot(t, f, id, []byte(doc), func(g *node.Given) {
		g.Runner, g.Secrets, g.Chat = nil, secret.Vault{Dir: dir}, (&scriptedModel{}).chat()
		g.Chat.URL, g.Chat.Client.Transport = "http://chat.example/v1/chat/completions", p
		g.WithProviders(map[string]string{"OPENAI_BASE_URL": "http://maker.example/v1", "OPENAI_API_KEY": "from-the-environment"}, p)
	})
}

// turnReplies joins the replies of all turns.
func turnReplies(f *seattest.Fleet) (replies string) {
	for _, r := range f.History(events.StreamWork) {
		if e, is := r.Event.(events.TurnCompleted); is {
			replies += string(e.Reply)
		}
	}
	return replies
}

const withFallback = `{handle: support, price: {input: 10, output: 100}, runner: {model: {prompt: Help., provider: first, name: big,
  fallback: [{provider: second, name: small, price: {input: 1, output: 2}}]}}}`

func TestFallbackTakesOverInMidTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		p := &providers{answer: func(r modelRequest) (string, int, string) {
			switch {
			case r.host == "first.example" && r.results > 0:
				return "", http.StatusServiceUnavailable, ""
			case r.results < 2:
				return strings.Replace(calls("send", fmt.Sprintf(`{"to":"sink","data":%d}`, r.results)), `"1"`, fmt.Sprintf(`"call%d"`, r.results), 1), 0, ""
			}
			return `{"content":"Done."}`, 0, ""
		}}
		a := p.boot(t, f, "a", withFallback+", {handle: sink, runner: {echo: {}}}", true)
		awaitShares(t, time.Minute, []*hosted{a}, 2)
		mailTo(t, f, "support", "e1")
		f.Advance(10 * time.Second)
		replies := turnReplies(f)
		if p.hosts() != "first first second second" || strings.Count(replies, "echo") != 2 || !strings.Contains(replies, "Done.") {
			t.Errorf("asked %s; replies: %s", p.hosts(), replies)
		}
		for _, r := range p.requests() {
			if (r.key == "Bearer "+firstKey) != (r.host == "first.example") {
				t.Errorf("%s got the key %q", r.host, r.key)
			}
		}
		var total events.Usage
		for _, r := range f.History(events.StreamUsage) {
			for _, e := range events.ChargesOf(r.Event) {
				if e.Handle == "support" {
					total = e.Total
				}
			}
		}
		if want := int64(1000*10 + 100*100 + 2*(1000*1+100*2)); total.MicroUSD != want || total.Turns != 1 || total.Unreported != 0 {
			t.Errorf("charged %+v, want %d microdollars", total, want)
		}
		if a.logs.Count("msg=model_unavailable") != 1 || a.logs.Count(firstKey) != 0 {
			t.Errorf("the outage was logged %d times, and the key %d times", a.logs.Count("msg=model_unavailable"), a.logs.Count(firstKey))
		}
	})
}

func TestSeatWaitsForTheSoonestOfItsModels(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var opens time.Time
		p := &providers{answer: func(r modelRequest) (string, int, string) {
			switch {
			case r.host == "first.example":
				return "", http.StatusPaymentRequired, "3600"
			case time.Now().Before(opens):
				return "", http.StatusTooManyRequests, "40"
			}
			return `{"content":"Done."}`, 0, ""
		}}
		a := p.boot(t, f, "a", withFallback, true)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		opens = time.Now().Add(40 * time.Second)
		mailTo(t, f, "support", "e1")
		f.Advance(55 * time.Second)
		asked := p.requests()
		if p.hosts() != "first second second" || turnReplies(f) != `{"text":"Done."}` || a.logs.Count("msg=turn_failed") != 0 || a.logs.Count(firstKey) != 0 {
			t.Errorf("asked %s (%d); replies: %s", p.hosts(), len(asked), turnReplies(f))
		}
	})
}

func TestOnlyANodeWithTheKeyTakesTheSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, p := newFleet(t), &providers{}
		a := p.boot(t, f, "a", withFallback, false)
		f.Advance(10 * time.Second)
		mailTo(t, f, "support", "e1")
		f.Advance(30 * time.Second)
		if len(a.twin.Held()) > 0 || p.hosts() != "" || a.logs.Count(`provider first: secret \\"first-key\\": this node does not have it`) == 0 {
			t.Fatalf("the node without the key holds %q and has asked %q, or does not say why", a.twin.Held(), p.hosts())
		}
		b := p.boot(t, f, "b", withFallback, true)
		f.Until(func() bool { return turnReplies(f) != "" })
		if len(b.twin.Held()) != 1 || p.hosts() != "first" {
			t.Errorf("the node with the key holds %q, and has asked %q", b.twin.Held(), p.hosts())
		}
	})
}

func TestSeatsShareAProvidersConcurrency(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		p := &providers{answer: func(modelRequest) (string, int, string) {
			time.Sleep(10 * time.Second)
			return `{"content":"Done."}`, 0, ""
		}}
		var roles string
		for i := range 5 {
			roles += fmt.Sprintf("{handle: s%d, runner: {model: {prompt: Help., provider: first, name: m%d}}}, ", i, i)
		}
		awaitShares(t, time.Minute, []*hosted{p.boot(t, f, "a", roles, true)}, 5)
		for i := range 5 {
			mailTo(t, f, fmt.Sprint("s", i), "e1")
		}
		for _, want := range []int{2, 4, 5} {
			if f.Advance(9 * time.Second); len(p.requests()) != want {
				t.Errorf("%d requests have begun, want %d", len(p.requests()), want)
			}
		}
		if f.Advance(10 * time.Second); strings.Count(turnReplies(f), "Done.") != 5 {
			t.Errorf("replies: %s", turnReplies(f))
		}
	})
}

func TestWhichModelReflects(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"runner: {model: {prompt: Help., provider: openai, name: m}}":                       "maker maker",
		"runner: {model: {prompt: Help., provider: openai, name: m}}, learning: {by: chat}": "maker chat",
		"runner: {model: {prompt: Help., fallback: [{provider: second, name: m}]}}":         "chat chat",
	} {
		synctest.Test(t, func(t *testing.T) {
			f, p := newFleet(t), &providers{}
			awaitShares(t, time.Minute, []*hosted{p.boot(t, f, "a", "{handle: support, seat_tools: [], "+keys+"}", true)}, 1)
			mailTo(t, f, "support", "e1")
			f.Advance(2 * time.Minute)
			if asked := p.requests(); p.hosts() != want || !asked[1].reflects() || !slices.Contains(asked[1].tools, "remember") {
				t.Errorf("%s: asked %q, want %q, the second time to reflect", keys, p.hosts(), want)
			}
		})
	}
}

func TestASeatWithoutReflectionAsksNoModelWhileIdle(t *testing.T) {
	t.Parallel()
	for model, want := range map[string]string{"{prompt: Help., provider: openai, name: m}": "maker", "{prompt: Help.}": "chat"} {
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t)
			p := &providers{}
			awaitShares(t, time.Minute, []*hosted{p.boot(t, f, "a", "{handle: support, learning: {by: none}, runner: {model: "+model+"}}", true)}, 1)

			mailTo(t, f, "support", "e1")
			f.Advance(3 * time.Minute)
			if p.hosts() != want {
				t.Errorf("%s: asked %q, want %q", model, p.hosts(), want)
			}
		})
	}
}

func TestSeatToolsAreChosen(t *testing.T) {
	t.Parallel()
	const memory, colleague = "remember recall forget person skill conversation", ", {handle: sink, runner: {echo: {}}}"
	for _, c := range []struct{ keys, others, want string }{
		{"", colleague, memory + " send ask seat_status ask_all wait"},
		{"approve: [send]", "", memory + " wait"},
		{"", ", {handle: ada, kind: human}", memory + " ask wait"},
		{"seat_tools: [send, recall]", colleague, "recall send"},
		{"seat_tools: []", colleague, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t)
			p := &providers{answer: func(r modelRequest) (string, int, string) {
				if r.results == 0 {
					return calls("remember", `{"text":"Ada likes tea."}`), 0, ""
				}
				return `{"content":"Done."}`, 0, ""
			}}
			p.boot(t, f, "a", "{handle: support, runner: {model: {prompt: Help.}}, "+c.keys+"}"+c.others, true)
			f.Advance(10 * time.Second)
			mailTo(t, f, "support", "e1")
			f.Advance(10 * time.Second)
			asked := p.requests()
			if len(asked) != 2 {
				t.Fatalf("%v: %d requests", c, len(asked))
			}
			if got, kept := strings.Join(asked[0].tools, " "), strings.Contains(asked[1].body, "stored"); got != c.want || kept != strings.Contains(c.want, "remember") {
				t.Errorf("%v: offered %q; remember worked: %v", c, got, kept)
			}
		})
	}
}
