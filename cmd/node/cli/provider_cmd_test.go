package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestProviderCheck(t *testing.T) {
	const key = "the-router-key"
	models := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if sent := r.Header.Get("Authorization"); sent != "Bearer "+key {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":{"message":"Wrong key %s"}}`, sent)
			return
		}
		fmt.Fprint(w, `{"choices":[{"message":{"tool_calls":[{"id":"1","function":{"name":"ping","arguments":"{\"word\":\"a\"}"}}]}}]}`)
	}))
	defer models.Close()
	doc := fmt.Sprintf(`company: {name: Acme}
providers:
  router: {api: openai-chat, url: %[1]s/v1, key: good}
  spare: {api: openai-chat, url: %[1]s/v1, key: old}
roles: [{handle: a, runner: {model: {prompt: p, provider: router, name: big, fallback: [{provider: spare, name: small}]}}}]
`, models.URL)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"data": map[string]any{"company": map[string]string{"document": doc}}})
	}))
	defer node.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{"good": key, "old": "an-expired-key", "acme.yaml": doc} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(dir, "acme.yaml")
	for _, c := range []struct {
		args string
		code int
		want []string
	}{
		{"--company " + file, 1, []string{"ok router big", "calls tools", "failed spare small", "check the secret old", "1 of 2 models failed"}},
		{"router " + file, 0, []string{"ok router big", "/v1/chat/completions (openai-chat)"}},
		{"router --addr " + node.URL, 0, []string{"ok router big"}},
		{"router - --model new -o json", 0, []string{`"model": "new"`, `"ok": true`}},
		{"a - -o jsonl", 1, []string{`"model":"big"`, `"ok":false`}},
		{"chat - --chat-url " + models.URL + "/v1/chat/completions --chat-model m", 1, []string{"failed chat m", "check chat.key_file"}},
		{"ruter -", 2, []string{"the providers are anthropic, openai, router, spare"}},
		{"--company " + filepath.Join(dir, "old"), 78, []string{"old:1:1"}},
	} {
		var out bytes.Buffer
		code := program().run(t.Context(), strings.Fields("provider check --secrets-dir "+dir+" "+c.args), strings.NewReader(doc), &out, &out)
		got := strings.Join(strings.Fields(out.String()), " ")
		for _, want := range c.want {
			if code != c.code || !strings.Contains(got, want) || strings.Contains(got, "expired") || strings.Contains(got, key) {
				t.Errorf("%s: exit code %d, want %d and %q:\n%s", c.args, code, c.code, want, &out)
			}
		}
	}
}
