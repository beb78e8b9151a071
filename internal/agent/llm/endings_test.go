package llm_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// endedBy returns the responses in which a text ends with a finish reason, streamed and in one piece.
func endedBy(reason string) map[llm.API][]string {
	return map[llm.API][]string{
		llm.ChatCompletions: {
			fmt.Sprintf(`{"choices":[{"message":{"content":"Yes."},"finish_reason":%q}]}`, reason),
			events(`{"choices":[{"delta":{"content":"Yes."}}]}`, fmt.Sprintf(`{"choices":[{"finish_reason":%q}]}`, reason), `{"choices":[{"finish_reason":"stop"}]}`),
		},
		llm.Anthropic: {
			fmt.Sprintf(`{"content":[{"type":"text","text":"Yes."}],"stop_reason":%q}`, reason),
			events(`{"type":"content_block_start","content_block":{"type":"text","text":"Yes."}}`,
				fmt.Sprintf(`{"type":"message_delta","delta":{"stop_reason":%q}}`, reason), `{"type":"message_stop"}`),
		},
	}
}

func TestFinishReasons(t *testing.T) {
	t.Parallel()
	for want, reasons := range map[string][]string{
		"Yes.":          {"stop", "STOP", "eos", "eos_token", "end_turn", "stop_sequence", "COMPLETE", "end", "normal", "FINISH", "tool-calls", " stop"},
		"later":         {"network_error", "error", "TIMEOUT", "insufficient_system_resource"},
		"later aborted": {"function_call_filter: MALFORMED_FUNCTION_CALL", "malformed_tool_use", "cancelled", "OTHER", "upstream_lost"},
		"declined":      {"content_filter: RECITATION", "sensitive", "guardrail_intervened", "SAFETY", "MODEL_ARMOR", "content-filter"},
		"other":         {"length", "MAX_TOKENS", "token_limit", "repetition"},
	} {
		for _, reason := range reasons {
			for api, bodies := range endedBy(reason) {
				for _, body := range bodies {
					m, err := replying(api, body).Answer(t.Context(), nil, nil)
					if m.Content+class(err) != want || errors.Is(err, llm.ErrUnknownEnding) != (reason == "upstream_lost") {
						t.Errorf("%s: got %q, %v; want %q", body, m.Content, err, want)
					}
				}
			}
		}
	}
}

func TestLongEndingIsClipped(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 1000)
	for _, choice := range []string{
		`"message":{},"finish_reason":"%s"`, `"message":{},"finish_reason":"other: %s"`, `"message":{},"finish_reason":"error: %s"`, `"message":{"refusal":"%s"}`,
	} {
		_, err := replying(llm.ChatCompletions, fmt.Sprintf(`{"choices":[{`+choice+`}]}`, long)).Answer(t.Context(), nil, nil)
		if text := fmt.Sprint(err); !strings.Contains(text, "xxx") || strings.Contains(text, long) {
			t.Errorf("%s: got %v", choice, err)
		}
	}
}

// TestEndingsBesideTheFinishReason: a response may show in other ways that it is whole, or that it is not.
func TestEndingsBesideTheFinishReason(t *testing.T) {
	t.Parallel()
	const chat, responses = llm.ChatCompletions, llm.Responses
	const text, item = `"message":{"content":"Yes."}`, `{"type":"message","content":[{"type":"output_text","text":"Yes."}]`
	piece := func(reason string) string {
		return `{"choices":[{"delta":{"content":"Yes."},"finish_reason":"` + reason + `"}]}`
	}
	for _, c := range []struct {
		api        llm.API
		body, want string // the class of the error, or else the text
	}{
		{chat, `{"choices":[{` + text + `,"finish_reason":null}]}`, "Yes."},
		{chat, `{"choices":[{` + text + `,"finish_reason":"stop"}],"error":{"code":0,"message":""}}`, "Yes."},
		{chat, `{"choices":[{` + text + `,"finish_reason":"stop","native_finish_reason":"its own"}]}`, "Yes."},
		{chat, `{"choices":[{` + text + `,"finish_reason":"stop","native_finish_reason":"MALFORMED_RESPONSE"}]}`, "later aborted"},
		{chat, `{"choices":[{` + text + `,"finish_reason":"stop","provider_specific_fields":{"native_finish_reason":"network_error"}}]}`, "later"},
		{chat, `{"choices":[{` + text + `,"error":{"message":"The upstream has gone."}}]}`, "later"},
		{chat, `{"choices":[{` + text + `,"finish_reason":"stop"}],"error":{"code":502}}`, "later"},
		{chat, `{"choices":[{` + text + `,"finish_reason":"error","error":{"type":"rate_limit_error"}}]}`, "later limited"},
		{chat, events(piece(""), `{"choices":[{"finish_reason":"stop","native_finish_reason":"SAFETY"}]}`), "declined"},
		{chat, events(piece(""), `{"choices":[{"finish_reason":"stop"}],"x_groq":{"error":"over_capacity"}}`), "later"},
		{chat, events(piece(""), `{"choices":[{"finish_reason":"stop"}],"x_groq":{"error":""}}`), "Yes."},
		{chat, events(piece("null"), "[DONE]"), "later"},
		{chat, events(piece("null"), `{"choices":[{"finish_reason":"stop"}]}`), "Yes."},
		{chat, events(piece("stop"), `{"choices":[{"finish_reason":null}]}`), "Yes."},
		{chat, events(piece("writing"), piece("stop")), "Yes.Yes."},
		{chat, events(piece("eos"), `{"choices":[{"finish_reason":"length"}]}`), "other"},
		{responses, `{"status":"completed","output":[` + item + `,"status":"incomplete"}]}`, "later aborted"},
		{responses, `{"status":"completed","output":[{"type":"reasoning","status":"incomplete"},` + item + `}]}`, "Yes."},
		{responses, `{"status":"completed","output":[` + item + `}],"incomplete_details":{"reason":"max_output_tokens"}}`, "other"},
		{responses, `{"status":"completed","output":[` + item + `}],"incomplete_details":{"reason":"upstream_lost"}}`, "later aborted"},
		{responses, `{"status":"incomplete","output":[` + item + `}],"incomplete_details":{"reason":"stop"}}`, "later aborted"},
		{responses, `{"status":"failed","output":[` + item + `}]}`, "later"},
	} {
		m, err := replying(c.api, c.body).Answer(t.Context(), nil, nil)
		if m.Content+class(err) != c.want || m.Usage == nil && !strings.Contains(c.want, "limited") {
			t.Errorf("%s: got %q, %v, the usage %v; want %q", c.body, m.Content, err, m.Usage, c.want)
		}
	}
}

func TestOptionNamesANormalEnd(t *testing.T) {
	t.Parallel()
	answer := func(reason string, option any) error {
		chat := transport(func(r *http.Request) (int, io.Reader) {
			if sent, _ := io.ReadAll(r.Body); strings.Contains(string(sent), "normal_finish_reasons") {
				t.Errorf("the option is sent: %s", sent)
			}
			return http.StatusOK, strings.NewReader(endedBy(reason)[llm.ChatCompletions][1])
		}).chat(llm.ChatCompletions)
		chat.Options = map[string]any{"normal_finish_reasons": option}
		_, err := chat.Answer(t.Context(), nil, nil)
		return err
	}
	for _, option := range []any{"FIN", []any{1, "fin"}, []string{"fin"}} {
		if err := answer("Fin", option); err != nil {
			t.Errorf("with %v: %v", option, err)
		}
	}
	if err := answer("fin", "done"); !strings.Contains(fmt.Sprint(err), `options: {normal_finish_reasons: ["fin"]}`) {
		t.Errorf("with another word: %v", err)
	}
	if answer("length", "length") == nil {
		t.Error("the option makes a cut answer whole")
	}
}
