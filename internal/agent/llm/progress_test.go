package llm_test

import (
	"io"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// TestOnlyWritingIsProgress: a stream of one event over and over is given up as silent, unless the model writes in it.
func TestOnlyWritingIsProgress(t *testing.T) {
	t.Parallel()
	chunk := func(delta string) string { return `{"choices":[{"delta":` + delta + `}]}` }
	block := func(delta string) string { return `{"type":"content_block_delta","delta":` + delta + `}` }
	for api, c := range map[llm.API]struct {
		first         string
		empty, writes []string
	}{
		llm.ChatCompletions: {
			chunk(`{"role":"assistant"}`),
			[]string{
				chunk(`{"role":"assistant","content":""}`), chunk(`{"content":" \u200b"}`), chunk(`{"content":null,"reasoning_content":""}`),
				chunk(`{"status":"waiting","metadata":"queued"}`), chunk(`{"content":[{"type":"text","text":""}]}`), `{"choices":[],"usage":{"prompt_tokens":9}}`,
				chunk(`{"tool_calls":[{"index":0,"id":"a","type":"function","function":{"name":"f","arguments":""}}]}`), `{}`,
			},
			[]string{
				chunk(`{"content":"a"}`), chunk(`{"reasoning_content":"a"}`), chunk(`{"reasoning_details":[{"type":"reasoning.encrypted","data":"a"}]}`),
				chunk(`{"tool_calls":[{"index":0,"function":{"arguments":"a"}}]}`),
			},
		},
		llm.Anthropic: {
			`{"type":"content_block_start","content_block":{"type":"text"}}`,
			[]string{block(`{"type":"text_delta","text":""}`), block(`{"type":"thinking_delta","thinking":""}`), `{"type":"message_delta","delta":{}}`, `{"type":"beat"}`},
			[]string{block(`{"text":"a"}`), block(`{"thinking":"a"}`), block(`{"partial_json":"a"}`)},
		},
		llm.Responses: {
			`{"type":"response.created"}`,
			[]string{`{"type":"response.output_text.delta","delta":""}`, `{"type":"response.in_progress","response":{"instructions":"Help."}}`},
			[]string{
				`{"type":"response.output_text.delta","delta":"a"}`, `{"type":"response.reasoning_summary_text.delta","delta":"a"}`,
				`{"type":"response.function_call_arguments.delta","delta":"a"}`, `{"type":"response.output_item.added","item":{"type":"reasoning"}}`,
			},
		},
	} {
		for _, event := range slices.Concat(c.empty, c.writes) {
			synctest.Test(t, func(t *testing.T) {
				chat := transport(func(r *http.Request) (int, io.Reader) {
					return http.StatusOK, &dripping{r.Context(), append([]string{events(c.first)}, slices.Repeat([]string{events(event)}, 100)...), time.Second}
				}).chat(api)
				chat.Stall = 10500 * time.Millisecond
				began := time.Now()
				_, err := chat.Answer(t.Context(), nil, nil)
				if took := time.Since(began); class(err) != "later" || (took > time.Minute) != slices.Contains(c.writes, event) {
					t.Errorf("%s: after %v: %v", event, took, err)
				}
			})
		}
	}
}
