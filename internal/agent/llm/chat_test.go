package llm_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// TestAnswer: the model is offered the tools, and what it answers is read whole or refused.
func TestAnswer(t *testing.T) {
	t.Parallel()
	call := `{"id":"","function":{"name":"recall","arguments":"{}"}}`
	for _, c := range []struct {
		name   string
		status int
		answer string
		want   string // the content, the ids of calls, or the error
		later  bool   // the conversation is not to blame
	}{
		{"text", 200, `{"choices":[{"message":{"role":"assistant","content":"Hello."}}]}`, "Hello.", false},
		{"a call without an id", 200, `{"choices":[{"message":{"content":null,"tool_calls":[` + call + `]}}]}`, "1-0", false},
		{"no message", 200, `{"choices":null}`, "without a message", false},
		{"an error without a text", 200, `{"error":{"type":"overloaded"}}`, "without a result", true},
		{"a provider's failure", 200, `{"error":{"code":502,"message":"no provider for s3cret"}}`, `"502 Bad Gateway": no provider for (the key)`, true},
		{"a provider's refusal", 200, `{"error":{"code":"400","message":"too long"}}`, `"400 Bad Request": too long`, false},
		{"a provider's word", 200, `{"error":{"code":"rate_limited","message":"slow down"}}`, "slow down", true},
		{"a provider that broke down", 200, `{"choices":[{"message":{"content":""},"finish_reason":"error","error":{"code":503,"message":"overloaded"}}]}`, "overloaded", true},
		{"a refusal in a list", 400, `[{"error":{"code":400,"message":"a signature is missing","status":"INVALID_ARGUMENT"}}]`, "a signature is missing", false},
		{"a refusal in words", 404, `{"error":"there is no model m"}`, "there is no model m", true},
		{"parts", 200, `{"choices":[{"message":{"content":[{"type":"thinking","thinking":[{"type":"text","text":"Hm."}]},{"type":"text","text":"Hel"},{"type":"text","text":"lo."}]}}]}`, "Hello.", false},
		{"too many calls", 200, `{"choices":[{"message":{"tool_calls":[` + strings.Repeat(call+",", 32) + call + `]}}]}`, "33 tools", false},
		{"half a text", 200, `{"choices":[{"message":{"content":"The refund is"},"finish_reason":"length"}]}`, "broke its answer off: it reached its limit", false},
		{"half a text elsewhere", 200, `{"choices":[{"message":{"content":"The refund is"},"finish_reason":"model_length"}]}`, "broke its answer off: it reached its limit", false},
		{"a failure", 200, `{"choices":[{"message":{"content":"The refund is"},"finish_reason":"error"}]}`, `failed during its answer: it ended with "error"`, true},
		{"a word of its own", 200, `{"choices":[{"message":{"content":"Hello."},"finish_reason":"eos"}]}`, "Hello.", false},
		{"a text withheld", 200, `{"choices":[{"message":{"content":""},"finish_reason":"content_filter"}]}`, "broke its answer off: its content filter", false},
		{"a call at the limit", 200, `{"choices":[{"message":{"tool_calls":[` + call + `]},"finish_reason":"length"}]}`, "1-0", false},
		{"a page", 200, `<html>`, "invalid character", false},
		{"aborted by vLLM", 200, `{"choices":[{"message":{"content":"The refund is"},"finish_reason":"abort"}]}`, "aborted its answer", true},
		{"an aborted call", 200, `{"choices":[{"message":{"tool_calls":[` + call + `]},"finish_reason":"abort"}]}`, "aborted its answer", true},
		{"a repetition", 200, `{"choices":[{"message":{"content":"is is is"},"finish_reason":"repetition"}]}`, "kept repeating", false},
		{"declined", 200, `{"choices":[{"message":{"content":null,"refusal":"Not that."},"finish_reason":"stop"}]}`, "refuses to answer: Not that.", false},
		{"declined in a part", 200, `{"choices":[{"message":{"content":[{"type":"refusal","refusal":"Not that."}]}}]}`, "refuses to answer: Not that.", false},
		{"a flat error", 400, `{"object":"error","message":"tool calling is off","code":400}`, "tool calling is off", false},
		{"a flat error with a title", 400, `{"error":"Bad Request","message":"tool calling is off"}`, "tool calling is off", false},
		{"busy", 429, `{"error":{"message":"slow down"}}`, "slow down", true},
		{"a wrong URL", 404, `404 page not found`, "write the whole URL, ending in /chat/completions", true},
		{"a wrong key", 401, `{"error":{"message":"no such key: s3cret"}}`, "no such key: (the key)", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				var asked struct {
					Model    string
					Messages []llm.ChatMessage
					Tools    []struct{ Function llm.Function }
				}
				err := json.NewDecoder(r.Body).Decode(&asked)
				if err != nil || asked.Model != "m" || len(asked.Messages) != 1 || len(asked.Tools) != 1 || asked.Tools[0].Function.Name != "recall" {
					t.Errorf("asked %+v: %v", asked, err)
				}
				w.WriteHeader(c.status)
				_, _ = w.Write([]byte(c.answer))
			}))
			defer server.Close()
			chat := llm.Chat{Endpoint: llm.Endpoint{URL: server.URL + "?key=s3cret", Model: "m", Key: func() string { return "s3cret" }}}
			m, err := chat.Answer(t.Context(), []llm.ChatMessage{{Role: llm.User, Content: "Hi."}}, []llm.Function{{Name: "recall"}})
			got := m.Content
			for _, call := range m.Calls {
				got += call.ID
			}
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, c.want) || strings.Contains(got, "s3cret") || errors.As(err, new(*llm.LaterError)) != c.later {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

// endpoint answers each question with what this returns.
type endpoint func(question []byte) string

func (e endpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	question, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	if answer := e(question); answer != "" && r.Context().Err() == nil {
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(answer))}, nil
	}
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// TestRefusedWithStatus200: waiting helps against a failure that may pass, and not against a wrong URL.
func TestRefusedWithStatus200(t *testing.T) {
	t.Parallel()
	for failure, want := range map[string]bool{
		`"Unexpected endpoint or method. (POST /chat/completions)"`: true,
		`"the model is loading"`:                                    false,
		`{"code":"rate_limited","message":"wait"}`:                  false,
		`{"code":1302,"message":"too many at once"}`:                false,
		`{"code":401,"message":"no such key"}`:                      true,
	} {
		chat := llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint(func([]byte) string { return `{"error":` + failure + `}` })}}}
		_, err := chat.Answer(t.Context(), nil, nil)
		if later := (*llm.LaterError)(nil); !errors.As(err, &later) || later.Refused != want {
			t.Errorf("%s: got %v; want it refused: %t", failure, err, want)
		}
	}
}

// TestAnswerGoesBackWhole: an endpoint reads all that it wrote into an answer, with the corrected arguments of calls.
func TestAnswerGoesBackWhole(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ wrote, reads string }{
		{
			`{"content":null,"refusal":null,"reasoning_content":"Hm.","tool_calls":[{"index":0,"id":"7","function":{"name":"recall","arguments":"{"},"extra_content":{"google":{"thought_signature":"x/y+z=","n":12345678901234567890}}}]}`,
			`{"content":"","reasoning_content":"Hm.","role":"assistant","tool_calls":[{"extra_content":{"google":{"n":12345678901234567890,"thought_signature":"x/y+z="}},"function":{"arguments":"{}","name":"recall"},"id":"7","index":0,"type":"function"}]}`,
		},
		{
			`{"role":"assistant","content":[{"type":"thinking","thinking":"Hm."},{"type":"text","text":"Hello."}],"tool_calls":[]}`,
			`{"content":[{"thinking":"Hm.","type":"thinking"},{"text":"Hello.","type":"text"}],"role":"assistant"}`,
		},
	} {
		var read struct{ Messages []json.RawMessage }
		chat := llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint(func(question []byte) string {
			if err := json.Unmarshal(question, &read); err != nil {
				t.Error(err)
			}
			return `{"choices":[{"message":` + c.wrote + `}]}`
		})}}}
		m, err := chat.Answer(t.Context(), nil, nil)
		for i := range m.Calls {
			m.Calls[i].Function.Arguments = "{}"
		}
		if err == nil {
			_, err = chat.Answer(t.Context(), []llm.ChatMessage{m}, nil)
		}
		if err != nil || len(read.Messages) != 1 || string(read.Messages[0]) != c.reads {
			t.Errorf("it read %s, %v\nwant %s", read.Messages, err, c.reads)
		}
	}
}

// TestAnswerGoesBackPlain: an endpoint that refuses fields of its own answers is asked once more without them, and gets
// none in the rest of the conversation.
func TestAnswerGoesBackPlain(t *testing.T) {
	t.Parallel()
	var questions []string
	refuses := `property 'reasoning' is unsupported`
	chat := llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint(func(question []byte) string {
		questions = append(questions, string(question))
		if strings.Contains(string(question), `"reasoning"`) || strings.Contains(string(question), "too long") {
			return `{"error":{"code":400,"message":"` + refuses + `"}}`
		}
		return `{"choices":[{"message":{"content":"Hello.","reasoning":"Hm."}}]}`
	})}}}
	var said []llm.ChatMessage
	for _, asked := range []int{1, 3, 4, 5} { // in all
		m, err := chat.Answer(t.Context(), said, nil)
		if err != nil || m.Content != "Hello." || len(questions) != asked {
			t.Fatalf("after %d questions, of %d: %q, %v", len(questions), asked, m.Content, err)
		}
		said = append(said, m, llm.ChatMessage{Role: llm.User, Content: "Hi."})
	}
	if last := questions[len(questions)-1]; !strings.Contains(last, `{"role":"assistant","content":"Hello."}`) {
		t.Errorf("it read %s", last)
	}
	m, err := chat.Answer(t.Context(), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = chat.Answer(t.Context(), []llm.ChatMessage{m, {Role: llm.User, Content: "too long"}}, nil)
	if err == nil || strings.Count(err.Error(), refuses) != 2 || errors.As(err, new(*llm.LaterError)) || len(questions) != 8 {
		t.Errorf("after %d questions: %v", len(questions), err)
	}
}

// TestAnswerTakesItsTime: the caller's deadline alone bounds an answer. Without one, an endpoint that is silent for
// minutes is to be asked later.
func TestAnswerTakesItsTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		chat := llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint(func([]byte) string { return "" })}}}
		began := time.Now()
		if _, err := chat.Answer(t.Context(), nil, nil); !errors.As(err, new(*llm.LaterError)) || time.Since(began) != 5*time.Minute {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		chat.Client.Transport = endpoint(func([]byte) string {
			time.Sleep(20 * time.Minute)
			return `{"choices":[{"message":{"content":"Done."}}]}`
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if m, err := chat.Answer(ctx, nil, nil); err != nil || m.Content != "Done." {
			t.Errorf("got %q, %v", m.Content, err)
		}
	})
}

// TestAnswerOfNobody: an endpoint that cannot be reached is to be asked later. The error does not tell the key.
func TestAnswerOfNobody(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(nil)
	server.Close()
	chat := llm.Chat{Endpoint: llm.Endpoint{URL: server.URL + "/chat?key=s3cret", Model: "m"}}
	_, err := chat.Answer(t.Context(), nil, nil)
	if !errors.As(err, new(*llm.LaterError)) || !strings.Contains(err.Error(), server.URL+"/chat: ") || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got %v", err)
	}
}
