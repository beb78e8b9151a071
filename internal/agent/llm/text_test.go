package llm_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

func TestOnTextGetsTheReplyAlone(t *testing.T) {
	for api, stream := range map[llm.API]string{
		llm.ChatCompletions: events(
			`{"choices":[{"delta":{"reasoning_content":"§","content":""}}]}`,
			`{"choices":[{"delta":{"content":[{"type":"thinking","thinking":[{"type":"text","text":"§"}]},{"type":"text","text":"Hel"}]}}]}`,
			`{"choices":[{"index":1,"delta":{"content":"§"}},{"delta":{"content":"lo"},"finish_reason":"stop"}]}`),
		llm.Responses: events(
			`{"type":"response.reasoning_summary_text.delta","delta":"§"}`,
			`{"type":"response.output_item.added","item":{"type":"message","phase":"commentary"}}`,
			`{"type":"response.output_text.delta","delta":"§"}`,
			`{"type":"response.output_item.added","item":{"type":"message","phase":"final_answer"}}`,
			`{"type":"response.output_text.delta","delta":"Hel"}`, `{"type":"response.function_call_arguments.delta","delta":"§"}`,
			`{"type":"response.output_text.delta","delta":"lo"}`),
		llm.Anthropic: events(
			`{"type":"content_block_start","index":0,"content_block":{"type":"thinking"}}`,
			`{"type":"content_block_delta","index":0,"delta":{"text":"§"}}`,
			`{"type":"content_block_start","index":1,"content_block":{"type":"text","text":"Hel"}}`,
			`{"type":"content_block_delta","index":1,"delta":{"text":"lo"}}`),
	} {
		var got strings.Builder
		chat := replying(api, stream)
		chat.OnText = func(piece string, first bool) {
			got.WriteString(map[bool]string{true: "^", false: "|"}[first] + piece)
		}
		chat.Answer(t.Context(), []llm.ChatMessage{{Role: llm.User, Content: "Hi"}}, nil) // some of the streams lack their end
		if got.String() != "^Hel|lo" {
			t.Errorf("%s: got %s", api, &got)
		}
	}
}
