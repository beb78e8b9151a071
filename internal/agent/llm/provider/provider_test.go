package provider_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// server answers every request in memory, so no test reaches a network.
type server struct {
	status   int
	header   http.Header
	body     string
	requests []*http.Request
	sent     string
}

func (s *server) RoundTrip(r *http.Request) (*http.Response, error) {
	sent, err := io.ReadAll(r.Body)
	s.requests, s.sent = append(s.requests, r), string(sent)
	header := http.Header{"Content-Type": {"application/json"}}
	for name, values := range s.header {
		header[name] = values
	}
	return &http.Response{StatusCode: s.status, Header: header, Body: io.NopCloser(strings.NewReader(s.body)), Request: r}, err
}

func poolOf(s *server, env map[string]string) *provider.Pool {
	secrets := map[string]string{"key": "the-stored-key", "gateway": "the-gateway-token", "broken": "two\nlines-of-a-key"}
	return &provider.Pool{
		Transport: s, Getenv: func(name string) string { return env[name] },
		Secret: func(_ context.Context, name string) (string, error) {
			if value, ok := secrets[name]; ok {
				return value, nil
			}
			return "", fmt.Errorf("secret %q: this node does not have it", name)
		},
	}
}

// modelsOf parses the providers and the model of a company with one role.
func modelsOf(t *testing.T, providers, model string) []company.ModelChoice {
	t.Helper()
	c, err := company.Parse("", fmt.Appendf(nil, "company: {name: A}\nproviders: {%s}\nroles: [{handle: a, runner: {model: {prompt: p, %s}}}]", providers, model))
	if err != nil {
		t.Fatal(err)
	}
	return c.Roles[0].Runner.Models()
}

func hello(ctx context.Context, m provider.Model) (llm.ChatMessage, error) {
	return m.Chat.Answer(ctx, []llm.ChatMessage{{Role: llm.User, Content: "Hello."}}, nil)
}

func TestAddressesAndKeys(t *testing.T) {
	env := map[string]string{
		"ANTHROPIC_BASE_URL": "http://127.0.0.1:1", "ANTHROPIC_API_KEY": "anthropic-key\n",
		"OPENAI_BASE_URL": "http://127.0.0.1:2/v1", "OPENAI_API_KEY": "openai-key", "OPENAI_PROJECT_ID": "shop",
	}
	token := map[string]string{"ANTHROPIC_BASE_URL": "http://127.0.0.1:1", "ANTHROPIC_AUTH_TOKEN": "token"}
	for _, c := range []struct {
		env                       map[string]string
		declared, name, url, sent string
	}{
		{env, "", "anthropic", "http://127.0.0.1:1/v1/messages", "|anthropic-key||"},
		{token, "", "anthropic", "http://127.0.0.1:1/v1/messages", "Bearer token|||"},
		{env, "", "openai", "http://127.0.0.1:2/v1/responses", "Bearer openai-key||shop|"},
		{env, "openai: {api: openai-chat, concurrency: 2}", "openai", "http://127.0.0.1:2/v1/chat/completions", "Bearer openai-key||shop|"},
		{env, "anthropic: {key: key}", "anthropic", "http://127.0.0.1:1/v1/messages", "|the-stored-key||"},
		{env, "openai: {url: 'http://127.0.0.1:3/v1'}", "openai", "http://127.0.0.1:3/v1/responses", "|||"},
		{env, "p: {api: anthropic, url: 'http://127.0.0.1:3'}", "p", "http://127.0.0.1:3/v1/messages", "|||"},
		{env, "p: {api: openai-chat, url: 'http://127.0.0.1:3/x/chat/completions', key: key, headers: {x-more: 'a ${secret:gateway}'}}", "p",
			"http://127.0.0.1:3/x/chat/completions", "Bearer the-stored-key|||a the-gateway-token"},
	} {
		s := &server{status: http.StatusServiceUnavailable}
		models := modelsOf(t, c.declared, "provider: "+c.name+", name: m, options: {seed: 9007199254740993}")
		if _, err := poolOf(s, c.env).Chain(models).Route().Ask(t.Context(), hello); len(s.requests) != 1 {
			t.Fatalf("%s %s: %d requests, %v", c.name, c.declared, len(s.requests), err)
		}
		r := s.requests[0]
		sent := strings.Join([]string{r.Header.Get("Authorization"), r.Header.Get("X-Api-Key"), r.Header.Get("OpenAI-Project"), r.Header.Get("X-More")}, "|")
		if r.URL.String() != c.url || sent != c.sent || !strings.Contains(s.sent, `"seed":9007199254740993`) {
			t.Errorf("%s %s: asked %s with %q and %s; want %s with %q", c.name, c.declared, r.URL, sent, s.sent, c.url, c.sent)
		}
	}
}

func TestCheckSaysWhatIsMissing(t *testing.T) {
	const local = "local: {api: openai-chat, url: 'http://127.0.0.1:1/v1'%s}"
	for _, c := range []struct {
		env               map[string]string
		more, model, want string
	}{
		{nil, "", "provider: anthropic, name: m", "provider anthropic: ANTHROPIC_API_KEY is not set"},
		{map[string]string{"OPENAI_API_KEY": "Bearer hidden"}, "", "provider: openai, name: m", "OPENAI_API_KEY has a blank"},
		{map[string]string{"OPENAI_API_KEY": "k", "OPENAI_BASE_URL": "http://u:hidden@127.0.0.1:1"}, "", "provider: openai, name: m", "OPENAI_BASE_URL is not an address"},
		{map[string]string{"OPENAI_API_KEY": "k", "OPENAI_BASE_URL": "localhost:1"}, "", "provider: openai, name: m", "OPENAI_BASE_URL is not an address"},
		{nil, ", key: other", "provider: local, name: m", `provider local: secret "other"`},
		{nil, ", key: broken", "provider: local, name: m", `secret "broken": it has a line break`},
		{nil, ", headers: {X: '${secret:other}'}", "provider: local, name: m", `secret "other"`},
		{nil, "", "provider: local, name: m, fallback: [{provider: openai, name: m}]", "fallback 1: provider openai: OPENAI_API_KEY is not set"},
		{nil, "", "name: m", "this node has no language model"},
		{nil, ", key: key", "provider: local, name: m", "<nil>"},
	} {
		s := &server{}
		got := fmt.Sprint(poolOf(s, c.env).Chain(modelsOf(t, fmt.Sprintf(local, c.more), c.model)).Check(t.Context()))
		if !strings.Contains(got, c.want) || strings.Contains(got, "hidden") || strings.Contains(got, "lines-of") || len(s.requests) > 0 {
			t.Errorf("%s: got %q after %d requests, want %q", c.model, got, len(s.requests), c.want)
		}
	}
}

func TestSecretsReachNoErrorAndNoLog(t *testing.T) {
	const declared = "p: {api: openai-chat, url: 'http://127.0.0.1:1/v1', key: key, headers: {X-Gateway: 'Token ${secret:gateway}'}}"
	for _, status := range []int{400, 401, 429, 500} {
		for _, padding := range []int{0, 160, 185} { // errors are shortened, also in the middle of a secret
			for _, model := range []string{"provider: p, name: m", "provider: p, name: m, fallback: [{provider: p, name: n}]"} {
				var log bytes.Buffer
				s := &server{status: status, body: `{"error":{"message":"` + strings.Repeat("x", padding) + ` the-gateway-token, the-stored-key"}}`}
				pool, models := poolOf(s, nil), modelsOf(t, declared, model)
				pool.Log = slog.New(slog.NewTextHandler(&log, nil))
				_, err := pool.Chain(models).Route().Ask(t.Context(), hello)
				later, _ := errors.AsType[*llm.LaterError](err)
				told := fmt.Sprint(err, later, log.String(), pool.Probe(t.Context(), models[0]))
				if err == nil || strings.Contains(told, "the-gateway") || strings.Contains(told, "the-stored") || (later == nil) != (status == 400) {
					t.Errorf("status %d: %s", status, told)
				}
			}
		}
	}
}

func TestRedirectToAnotherHostIsNotFollowed(t *testing.T) {
	s := &server{status: http.StatusTemporaryRedirect, header: http.Header{"Location": {"http://127.0.0.1:2/v1/messages"}}}
	models := modelsOf(t, "p: {api: anthropic, url: 'http://127.0.0.1:1', key: key}", "provider: p, name: m")
	_, err := poolOf(s, nil).Chain(models).Route().Ask(t.Context(), hello)
	if len(s.requests) != 1 || err == nil {
		t.Errorf("%d requests, %v", len(s.requests), err)
	}
}

func TestProbe(t *testing.T) {
	const call = `{"choices":[{"message":{"tool_calls":[{"id":"1","function":{"name":"ping","arguments":%q}}]}}]%s}`
	for _, c := range []struct {
		status     int
		body, want string
		ok         bool
	}{
		{200, fmt.Sprintf(call, `{"word":"hello"}`, `,"usage":{"prompt_tokens":30,"completion_tokens":5}`), "calls tools reports usage (30 tokens in, 5 out)", true},
		{200, fmt.Sprintf(call, `{"word":"hello"}`, ""), "reports no usage", true},
		{200, fmt.Sprintf(call, `{"word":`, ""), "arguments are not JSON", false},
		{200, `{"choices":[{"message":{"content":"Hello."}}]}`, "did not call the tool", false},
		{200, `{"choices":[{"message":{"content":"<tool_call>{\"name\":\"ping\"}</tool_call>"}}]}`, "wrote its call as text", false},
		{200, `<html>`, "the provider's url", false},
		{400, `{"error":{"message":"Unknown parameter: seed"}}`, "correct the model's options", false},
		{401, `{"error":{"message":"No."}}`, "check the secret key", false},
		{400, `[{"error":{"message":"Please pass a valid API key"}}]`, "check the secret key", false},
		{400, `{"error":{"message":"anthropic-workspace-id is required"}}`, "with the id of a workspace", false},
		{429, `{"error":{"type":"rate_limit_error","details":{"error_code":"enforced_spend_limit_reached"}}}`, "raise its spending limit", false},
		{200, `{"choices":[{"message":{"content":"Hello."},"finish_reason":"fin"}]}`, "list it in the model's option", false},
		{402, `{"error":{"message":"No."}}`, "add credit", false},
		{404, `{"error":{"message":"No."}}`, "check the model's name", false},
		{429, `{"error":{"message":"No."}}`, "try again later; if seats", false},
		{503, ``, "check that the server runs", false},
	} {
		s := &server{status: c.status, body: c.body}
		models := modelsOf(t, "p: {api: openai-chat, url: 'http://127.0.0.1:1/v1', key: key}", "provider: p, name: m, options: {seed: 1}")
		f := poolOf(s, nil).Probe(t.Context(), models[0])
		if got := fmt.Sprint(f); f.OK != c.ok || !strings.Contains(got, c.want) || !f.OK && f.Fix == "" || f.OK && len(s.requests) != 1 {
			t.Errorf("%d %s: got %s after %d requests, want %q", c.status, c.body, got, len(s.requests), c.want)
		}
	}
}

func TestSelection(t *testing.T) {
	c, err := company.Parse("", []byte(`company: {name: A}
providers: {local: {api: openai-chat, url: "http://127.0.0.1:1/v1"}}
roles:
  - {handle: a, runner: {model: {prompt: p, provider: anthropic, name: big, fallback: [{provider: local, name: small}]}}}
  - {handle: b, runner: {model: {prompt: p, provider: local, name: small}}}
  - {handle: c, runner: {echo: {}}}
`))
	if err != nil {
		t.Fatal(err)
	}
	for want, s := range map[string]provider.Selection{
		"anthropic/big local/small .":   {},
		"anthropic/big local/small / .": {HasChat: true},
		"local/small .":                 {Names: []string{"local", "b"}},
		"local/small anthropic/big .":   {Names: []string{"b", "a"}},
		"openai/new .":                  {Names: []string{"openai"}, Model: "new"},
		"/new .":                        {Names: []string{"chat"}, Model: "new"},
		"no role uses the provider":     {Names: []string{"openai"}},
		"--model needs the name":        {Model: "new"},
		"a is a role":                   {Names: []string{"a"}, Model: "new"},
		"the runner of c is not":        {Names: []string{"c"}},
		"there is no provider or role":  {Names: []string{"locl"}},
	} {
		models, err := s.From(c)
		var got strings.Builder
		for _, m := range models {
			got.WriteString(m.Provider.Name + "/" + m.Name + " ")
		}
		if err != nil {
			got.WriteString(err.Error())
		}
		if !strings.HasPrefix(got.String()+".", want) {
			t.Errorf("%+v: got %q, want %q", s, got.String(), want)
		}
	}
}
