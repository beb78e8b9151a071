package model_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// smallModel makes the calls of its script, one a round, and refuses requests that are larger than its context.
type smallModel struct {
	context int      // bytes; 0 for any
	script  []string // arguments for the tool shop
	result  string   // of that tool
	log     bytes.Buffer

	last  string // the last request that it accepted
	calls int    // that reached the tool
}

func (s *smallModel) RoundTrip(r *http.Request) (*http.Response, error) {
	asked, _ := io.ReadAll(r.Body)
	if s.context > 0 && len(asked) > s.context {
		return &http.Response{StatusCode: 400, Body: io.NopCloser(strings.NewReader(`{"error":{"code":"context_length_exceeded"}}`))}, nil
	}
	s.last = string(asked)
	message := `{"content":"Done."}`
	if n := strings.Count(s.last, `"role":"tool"`); n < len(s.script) {
		message = fmt.Sprintf(`{"tool_calls":[{"function":{"name":"shop","arguments":%q}}]}`, s.script[n])
	}
	body := fmt.Sprintf(`{"choices":[{"message":%s}],"usage":{"prompt_tokens":%d,"completion_tokens":1}}`, message, min(4096, len(asked)/4))
	return &http.Response{StatusCode: 200, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func (s *smallModel) run(t *testing.T, mail string, more ...tool.Tool) error {
	m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: s}}}, Log: slog.New(slog.NewTextHandler(&s.log, nil))}
	data, _ := json.Marshal(mail)
	req := runner.Request{Seat: "clerk", Events: []runner.TriggerEvent{{Data: data}}, Tools: append(more, tool.Tool{Name: "shop", Outside: true})}
	does := func(string, json.RawMessage) (json.RawMessage, error) { s.calls++; return []byte(s.result), nil }
	_, err := m.Run(t.Context(), req, asks{do: does, fenced: func() bool { return false }})
	return err
}

// TestModelFitsItsContext: whatever overflows is shortened, the mail last, and no call is repeated.
func TestModelFitsItsContext(t *testing.T) {
	t.Parallel()
	long := func(n int) string { return "first " + strings.Repeat("é row ", n/7) + "last" }
	for name, c := range map[string]struct {
		script              []string
		result, mail, keeps string
	}{
		"one result":   {[]string{`{}`}, long(100_000), long(9000), long(9000)},
		"many results": {strings.Fields(`{"a":1} {"a":2} {"a":3} {"a":4} {"a":5} {"a":6}`), long(6000), "Refund.", "row last"},
		"arguments":    {[]string{`{"a":"` + long(30_000) + `"}`}, "stored", "Refund.", "stored"},
		"the mail":     {nil, "", long(100_000), "row last"},
	} {
		s := smallModel{context: 20_000, script: c.script, result: c.result}
		if err := s.run(t, c.mail); err != nil || s.calls != len(c.script) || !strings.Contains(s.last, c.keeps) || !strings.Contains(s.last, "shortened") {
			t.Errorf("%s: %v after %d calls; it read %.300s", name, err, s.calls, s.last)
		}
	}
	if err := (&smallModel{context: 10}).run(t, long(5000)); err == nil || !strings.Contains(err.Error(), "longer context") {
		t.Errorf("with no room at all: %v", err)
	}
}

func TestModelReadsNoBase64(t *testing.T) {
	t.Parallel()
	for _, result := range []string{
		`{"content":[{"type":"image","data":"@"},{"type":"text","text":"Sheet 9"}],"structuredContent":{"png":"@"}}`,
		`{"content":[{"type":"resource","resource":{"uri":"Sheet 9","blob":"@"}}]}`,
		`{"content":[{"type":"text","text":"Sheet 9: data:image/png;base64,@"}]}`,
	} {
		s := smallModel{script: []string{`{}`}, result: strings.ReplaceAll(result, "@", strings.Repeat("iVB/", 200))}
		if err := s.run(t, ""); err != nil || strings.Contains(s.last, "iVB") || !strings.Contains(s.last, "Sheet 9") || !strings.Contains(s.last, "binary data") {
			t.Errorf("%v; it read %s", err, s.last)
		}
	}
}

func TestModelGetsToolsThatOpenAIAccepts(t *testing.T) {
	t.Parallel()
	tools := make([]tool.Tool, 128)
	tools[0].Args = json.RawMessage(`{"type":"object"}`)
	tools[1].Args = json.RawMessage(`{"type":"object","properties":{"ids":{"type":"array"}}}`)
	var s smallModel
	err := s.run(t, "", tools...)
	if err != nil || !strings.Contains(s.last, `{"properties":{},"type":"object"}`) || !strings.Contains(s.last, `{"items":{},"type":"array"}`) {
		t.Errorf("%v; it read %.900s", err, s.last)
	}
	if !strings.Contains(s.log.String(), "model_tools_many") {
		t.Errorf("no warning of 129 tools: %s", &s.log)
	}
}

func TestModelWarnsOfATruncatedPrompt(t *testing.T) {
	t.Parallel()
	for words, want := range map[int]bool{1000: false, 10_000: true} {
		var s smallModel
		if err := s.run(t, strings.Repeat("word ", words)); err != nil || strings.Contains(s.log.String(), "model_prompt_truncated") != want {
			t.Errorf("%d words: %v; logged %q", words, err, &s.log)
		}
	}
}

func TestModelThatRepeatsACallIsStopped(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		round string // repeated ten times; # counts
		calls int
		stuck bool
	}{
		{`{"a":1,"b":2} {"b":2.0,"a":1}`, 5, true},
		{`{"to":"ann"} {"to":"bob"}`, 10, true},
		{`{"id":123456789012345678#}`, 10, false},
		{`{"edit":#} {"test":true}`, 20, false},
	} {
		var s smallModel
		for i := range 10 {
			s.script = append(s.script, strings.Fields(strings.ReplaceAll(c.round, "#", fmt.Sprint(i)))...)
		}
		if err := s.run(t, ""); s.calls != c.calls || strings.Contains(fmt.Sprint(err), "keeps repeating") != c.stuck {
			t.Errorf("%s: %d calls, %v; want %d", c.round, s.calls, err, c.calls)
		}
	}
}
