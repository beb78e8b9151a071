package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// shopCoder stands in for Claude Code. It works until the git server answers its request for gate.
const shopCoder = `cat >brief.txt; echo coding >&2; git ls-remote "$REPOSITORY/gate" || true`

// shopWorld is everything outside the fleet of examples/shop: the model, Slack, the shop and a git server.
type shopWorld struct {
	t                  *testing.T
	url, repo, secrets string
	slack              slacktest.Workspace
	effects            *fleettest.Log // "clone" and "refund ORDER"
	openGate           func()
}

func newShopWorld(t *testing.T) *shopWorld {
	gate, open := context.WithCancel(t.Context())
	w := &shopWorld{t: t, openGate: open, repo: t.TempDir(), secrets: t.TempDir(), effects: fleettest.NewLog()}
	w.git("init", "--bare")
	w.git("config", "http.receivepack", "true")
	backend := &cgi.Handler{
		Path: filepath.Join(w.git("--exec-path"), "git-http-backend"), Root: "/git",
		Env: []string{"GIT_PROJECT_ROOT=" + w.repo, "GIT_HTTP_EXPORT_ALL=1"},
	}
	mux := http.NewServeMux()
	mux.Handle("/slack/", &w.slack)
	mux.Handle("/api/", w.shop())
	mux.HandleFunc("/chat", w.model)
	mux.HandleFunc("/git/gate/", func(http.ResponseWriter, *http.Request) { <-gate.Done() })
	mux.HandleFunc("/git/", func(out http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("service") == "git-upload-pack" {
			w.effects.Add("clone")
		}
		backend.ServeHTTP(out, r)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	w.url = server.URL

	for name, value := range map[string]string{
		"support-bot": "U0SUPPORT", "support-signing": triggerSecret, "reporter-bot": "U0REPORTER", "reporter-signing": triggerSecret,
		"github-hook": triggerSecret, "repository-url": w.url + "/git", "shop-token": "unchecked", "anthropic-key": "unchecked",
		"support-mailbox": "unchecked", "shop-sign-in": "a secret that nothing in this test uses",
	} {
		if err := os.WriteFile(filepath.Join(w.secrets, name), []byte(value), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func (w *shopWorld) git(args ...string) string {
	out, err := exec.Command("git", append([]string{"-C", w.repo}, args...)...).CombinedOutput()
	if err != nil {
		w.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (w *shopWorld) shop() http.Handler {
	api := http.NewServeMux()
	api.HandleFunc("GET /api/orders/{order}", func(out http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(out, `{"order":%q,"eur":90}`, r.PathValue("order"))
	})
	api.HandleFunc("POST /api/orders/{order}/refunds", func(out http.ResponseWriter, r *http.Request) {
		w.effects.Add("refund " + r.PathValue("order"))
		fmt.Fprint(out, `{"refund":"made"}`)
	})
	return api
}

// callSlack calls the Web API as a customer.
func (w *shopWorld) callSlack(method string, args url.Values, response any) {
	r, out := httptest.NewRequest(http.MethodGet, "/"+method+"?"+args.Encode(), nil), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer U0CUSTOMER")
	w.slack.ServeHTTP(out, r)
	json.NewDecoder(out.Body).Decode(response)
}

// posts returns the texts in a thread, or with an empty ts those at the channel's top level.
func (w *shopWorld) posts(channel, ts string) (texts []string) {
	var found struct{ Messages []slacktest.Message }
	w.callSlack("conversations.replies", url.Values{"channel": {channel}, "ts": {ts}}, &found)
	for _, m := range found.Messages {
		texts = append(texts, m.Text)
	}
	return texts
}

// shopScripts has, by the first words of a seat's prompt, the model's calls and then its answer.
var shopScripts = map[string][]string{
	"You answer the customers": {`shop__get_order {"order":"ORDER"}`, `shop__refund {"order":"ORDER","eur":90}`, "Refund of ORDER: OUTCOME."},
	"You turn GitHub issues": {
		`add_task {"title":"TITLE"}`, `claim_task {"id":"TASK"}`, `run_sandbox {"brief":"TITLE"}`,
		`update_task {"id":"TASK","state":"done","note":"BRANCH"}`, "See BRANCH.",
	},
	"You write the owner's": {`list_tasks {}`, "Good morning."},
}

// shopBlanks say where in its conversation the model finds each value.
var shopBlanks = map[string]*regexp.Regexp{
	"ORDER": regexp.MustCompile(`Order (\w-\d+)`), "OUTCOME": regexp.MustCompile(`"refund":"(\w+)"`),
	"TITLE": regexp.MustCompile(`"issue":{.*?"title":"(.*?)"`), "TASK": regexp.MustCompile(`"(t-[0-9a-f]{16})"`),
	"BRANCH": regexp.MustCompile(`pushed (job-[\w/-]+)`),
}

// model keeps no state, so it can finish a script only if a resumed turn brings its conversation along.
func (w *shopWorld) model(out http.ResponseWriter, r *http.Request) {
	var request struct {
		Messages []struct{ Role, Content string }
	}
	if json.NewDecoder(r.Body).Decode(&request) != nil {
		return // its node was killed
	}
	text, step := "", 0
	for _, m := range request.Messages {
		text += m.Content + "\n"
		if m.Role == "tool" {
			step++
		}
		if strings.HasPrefix(m.Content, "error:") {
			w.t.Log("the model reads", m.Content)
		}
	}
	if strings.Contains(text, "A-17") && strings.Contains(text, "B-22") {
		w.t.Errorf("one request has the orders of two customers:\n%s", text)
	}
	next := "Nothing to learn." // a reflection
	for prompt, script := range shopScripts {
		if strings.HasPrefix(text, prompt) {
			next = script[step]
		}
	}
	for blank, where := range shopBlanks {
		if m := where.FindStringSubmatch(text); m != nil {
			next = strings.ReplaceAll(next, blank, m[1])
		}
	}
	message := fmt.Sprintf(`"content":%q`, next)
	if name, args, _ := strings.Cut(next, " "); json.Valid([]byte(args)) {
		message = fmt.Sprintf(`"tool_calls":[{"id":"c%d","type":"function","function":{"name":%q,"arguments":%q}}]`, step, name, args)
	}
	out.Header().Set("Content-Type", "application/json")
	fmt.Fprintf(out, `{"choices":[{"finish_reason":"stop","message":{"role":"assistant",%s}}],"usage":{"prompt_tokens":1000,"completion_tokens":100}}`, message)
}
