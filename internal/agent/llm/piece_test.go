package llm_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// sentPieces are events as providers send them. The first two must not reach package json.
var sentPieces = map[llm.API][]string{
	llm.ChatCompletions: {
		`{"id":"c","created":1,"system_fingerprint":null,"choices":[{"index":0,"delta":{"content":"a\n\u00e9"},"logprobs":null,"finish_reason":null}],"usage":null,"obfuscation":"x"}`,
		`{"choices": [{"delta": {"role": "assistant", "content": null, "reasoning_content": "hm"}}]}`,
		`{"choices":[{"index":1,"delta":{"content":"other"}}]}`, `{"choices":[{"delta":{"content":"a"}},{"delta":{"content":"b"}}]}`,
		`{"choices":[{"delta":{"content":"a"},"finish_reason":"stop"}]}`, `{"choices":[{"delta":{"content":"a"},"Finish_Reason":"length"}]}`,
		`{"choices":[{"delta":{},"native_finish_reason":"length"}]}`, `{"choices":[{"delta":{},"provider_specific_fields":{"native_finish_reason":"length"}}]}`,
		`{"choices":[{"delta":{},"error":{"code":1}}]}`, `{"choices":[{"delta":{},"usage":{"a":1}}]}`, `{"choices":[{"delta":{}}],"\u0075sage":{"a":1}}`,
		`{"choices":[{"delta":{}}],"usage":{"a":1}}`, `{"choices":[{"delta":{}}],"x_groq":{"error":"over"}}`, `{"choices":[{"delta":{"content":"a"}}]}x`,
		`{"choices":[{"delta":{"content":"a"},"delta":{"refusal":"b"}}]}`, `{"choices":[{"delta":{"content":"\ud800"}}]}`, `{"choices":[{"index":"0"}]}`,
		`{"choices":[{"delta":{"content":"a","tool_calls":[{"index":0,"id":"c"}]}}]}`, `{"choices":[{"delta":{"content":7}}]}`, `{}`,
	},
	llm.Anthropic: {
		`{"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"a"}}`,
		`{"type":"content_block_delta","index":0,"delta":{"type":"input_json_delta","partial_json":"{\"a"}   }`,
		`{"type":"content_block_delta","index":1,"delta":{"text":"a"}}`, `{"type":"message_delta","delta":{"stop_reason":"max_tokens"}}`,
		`{"type":"content_block_delta","message":1,"delta":{"text":"a"}}`, `{"type":"content_block_delta","index":0.5}`,
	},
	llm.Responses: {
		`{"type":"response.output_text.delta","sequence_number":5,"item_id":"m","delta":"a","logprobs":[]}`,
		`{"type":"response.function_call_arguments.delta","delta":"{"}`,
		`{"type":"response.output_item.done","item":{"type":"message"}}`, `{"type":"response.completed","response":{"output":[]}}`,
		`{"type":"response.output_text.delta","delta":{"text":"a"}}`, `{"type":1}`,
	},
}

var pieceAPIs = []llm.API{llm.ChatCompletions, llm.Anthropic, llm.Responses}

func FuzzPiecesAreReadAsByPackageJSON(f *testing.F) {
	for i, api := range pieceAPIs {
		for _, event := range sentPieces[api] {
			f.Add(uint8(i), event)
		}
	}
	f.Fuzz(func(t *testing.T, which uint8, event string) {
		api := pieceAPIs[int(which)%len(pieceAPIs)]
		if got, want := llm.Assembled(api, event), llm.Assembled(api, event+strings.Repeat(" ", llm.MaxPieceEvent+1)); got != want {
			t.Errorf("%s, %s:\ngot  %s\nwant %s", api, event, got, want)
		}
	})
}

func TestUsualPiecesSkipPackageJSON(t *testing.T) {
	for api, events := range sentPieces {
		for _, event := range events[:2] {
			if !llm.IsPiece(api, event) {
				t.Errorf("%s is not read as a piece of %s", event, api)
			}
		}
	}
}
