package e2e_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const outsideToken = "a-send-token-for-outside-clients"

// outsideClientsDir is read before TestMain clears such variables.
var outsideClientsDir = os.Getenv("TENURE_ADAPTERS")

// haltingModel is a seat's model. It stops in the middle of each answer until it is released.
type haltingModel struct {
	released     chan struct{}
	mu           sync.Mutex
	began, ended map[string]int // answers, by question
}

var outsideQuestion = regexp.MustCompile(`\\"data\\":{\\"text\\":\\"(ask-[a-z-]+)`)

func (m *haltingModel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	asked := outsideQuestion.FindAllStringSubmatch(string(body), -1)
	if asked == nil {
		http.Error(w, "no question in "+string(body), http.StatusBadRequest)
		return
	}
	question := asked[len(asked)-1][1]
	fmt.Fprint(w, `data: {"choices":[{"delta":{"content":"The answer "}}]}`+"\n\n")
	http.NewResponseController(w).Flush()
	m.count(m.began, question, 1)
	select {
	case <-m.released:
	case <-r.Context().Done():
		return
	}
	if r.Context().Err() == nil {
		m.count(m.ended, question, 1)
		fmt.Fprintf(w, `data: {"choices":[{"delta":{"content":"to %s."},"finish_reason":"stop"}],"usage":{"prompt_tokens":30,"completion_tokens":12}}`+"\n\ndata: [DONE]\n\n", question)
	}
}

func (m *haltingModel) count(in map[string]int, question string, add int) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	in[question] += add
	return in[question]
}

// proxyTo is a load balancer with one node behind it at a time. If token is set, it adds that.
func proxyTo(t *testing.T, node *atomic.Pointer[running], token string) string {
	s := httptest.NewServer(&httputil.ReverseProxy{FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host, _ = strings.Cut(node.Load().url, "://")
		if token != "" {
			r.Out.Header.Set("Authorization", "Bearer "+token)
		}
	}})
	t.Cleanup(s.Close)
	return s.URL
}

// outsideClient runs programs from the folder that test/interop/adapters/run has filled, in a home of their own.
type outsideClient struct {
	t         *testing.T
	dir, home string
}

func (c outsideClient) run(env []string, program string, args ...string) string {
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env = c.home, append(env, "PATH="+os.Getenv("PATH"), "HOME="+c.home, "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC=1", "ENABLE_TOOL_SEARCH=false")
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Errorf("%s %q: %v\n%s", program, args, err, out)
	}
	return string(out)
}

// claude returns what asks the seat through Claude Code. Its model repeats a call that fails, and fetches a late result.
func (c outsideClient) claude(url, question string) func() string {
	model := httptest.NewServer(modeltest.New(llm.Anthropic, func(r modeltest.Request) modeltest.Answer {
		result := ""
		for _, m := range r.Messages {
			if m.Role == llm.Tool {
				result = m.Content
			}
		}
		switch reply := regexp.MustCompile(`"reply":"([^"]+)"`).FindStringSubmatch(result); {
		case reply != nil:
			return modeltest.Answer{Text: "reply: " + reply[1]}
		case len(r.Tools) == 0 || len(r.Messages) > 20:
			return modeltest.Answer{Text: "Giving up after " + result}
		case strings.Contains(result, `"running"`):
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "mcp__tenure__get_result", Args: fmt.Sprintf(`{"seat":"desk","id":%q}`, question)}}}
		case result != "":
			c.t.Logf("%s: repeating after %.200s", question, result)
		}
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "mcp__tenure__send_message", Args: fmt.Sprintf(`{"seat":"desk","text":%q,"id":%[1]q}`, question)}}}
	}))
	c.t.Cleanup(model.Close)
	program, env := c.dir+"/node_modules/.bin/claude", []string{"ANTHROPIC_BASE_URL=" + model.URL, "ANTHROPIC_API_KEY=none"}
	return func() string {
		c.run(env, program, "mcp", "add", "--transport", "http", "tenure", url+"/mcp", "--header", "Authorization: Bearer "+outsideToken)
		return c.run(env, program, "-p", "Ask the desk.", "--permission-mode", "dontAsk", "--allowedTools=mcp__tenure")
	}
}

// outsideClients returns each client by the question that it asks.
func outsideClients(t *testing.T, dir string, urls map[string]string) map[string]func() string {
	clients := map[string]func() string{}
	for way, url := range urls {
		c := outsideClient{t, dir, t.TempDir()}
		clients["ask-claude-"+way] = c.claude(url, "ask-claude-"+way)
		for language, argv := range map[string][]string{"python": {dir + "/venv/bin/python", "chat.py"}, "node": {"node", "chat.mts"}} {
			for _, mode := range []string{"plain", "stream"} {
				question := strings.Join([]string{"ask", language, mode, way}, "-")
				clients[question] = func() string {
					return c.run([]string{"OPENAI_BASE_URL=" + url + "/v1", "OPENAI_API_KEY=" + outsideToken}, argv[0], filepath.Join(dir, argv[1]), mode, question)
				}
			}
		}
	}
	return clients
}

// TestOutsideClients has other people's clients ask a seat whose holder is killed in the middle of all answers. Half of them
// talk to the other node, and half to the holder, through a proxy that then turns to the other.
func TestOutsideClients(t *testing.T) {
	dir := outsideClientsDir
	if dir == "" {
		t.Skip("run by make interop ONLY=adapters")
	}
	model := &haltingModel{released: make(chan struct{}), began: map[string]int{}, ended: map[string]int{}}
	provider := httptest.NewServer(model)
	t.Cleanup(provider.Close)
	company := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
providers: {p: {api: openai-chat, url: %q}}
roles: [{handle: desk, concurrency: 16, learning: {by: chat}, runner: {model: {prompt: Help., provider: p, name: m}}}]
`, provider.URL))
	broker, flags := externalBroker(t), []string{"--coordination-lease-ttl-seconds", "20", "--api-tokens", fileOf(t, "tokens", "app:"+outsideToken+" send")}
	holder := startFleetNode(t, "holder", broker, company, flags...)
	holder.await(time.Minute, `msg=seat_claimed`)
	other := startFleetNode(t, "other", broker, company, flags...)
	var behind atomic.Pointer[running]
	behind.Store(holder)

	conformance := outsideClient{t, dir, t.TempDir()}
	for _, scenario := range []string{"server-initialize", "ping", "logging-set-level", "tools-list", "dns-rebinding-protection"} {
		out := conformance.run(nil, dir+"/node_modules/.bin/conformance", "server", "--url", proxyTo(t, &behind, outsideToken)+"/mcp", "--scenario", scenario)
		t.Logf("%s: %s", scenario, regexp.MustCompile(`Passed: .*`).FindString(out))
	}

	var asking sync.WaitGroup
	t.Cleanup(asking.Wait)
	clients := outsideClients(t, dir, map[string]string{"other": other.url, "holder": proxyTo(t, &behind, "")})
	for question, ask := range clients {
		asking.Go(func() {
			want := "reply: The answer to " + question + "."
			if !strings.Contains(question, "claude") {
				want += " tokens: 42"
			}
			got := ask()
			if t.Logf("%s: %s", question, got); !strings.Contains(got, want) {
				t.Errorf("%s did not get %q", question, want)
			}
		})
	}
	for question := range clients {
		fleettest.Eventually(t, 2*time.Minute, question+" is being answered", func() bool { return t.Failed() || model.count(model.began, question, 0) > 0 })
	}
	behind.Store(other)
	holder.Kill()
	other.await(2*time.Minute, `msg=seat_claimed`)
	close(model.released)
	asking.Wait()
	for question := range clients {
		if began, ended := model.count(model.began, question, 0), model.count(model.ended, question, 0); began != 2 || ended != 1 {
			t.Errorf("the answer to %s began %d times and ended %d times", question, began, ended)
		}
	}
}
