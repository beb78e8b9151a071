package llm_test

import (
	"errors"
	"net/http"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

func TestDeclined(t *testing.T) {
	t.Parallel()
	const chat, responses, anthropic = llm.ChatCompletions, llm.Responses, llm.Anthropic
	for _, c := range []struct {
		api             llm.API
		status          int
		body            string
		declined, final bool
	}{
		{chat, 400, `{"error":{"code":"content_filter","message":"Reduce the length of your insults."}}`, true, false},
		{chat, 400, `{"error":{"code":"400","message":"litellm.ContentPolicyViolationError: no"}}`, true, false},
		{chat, 403, `{"error":{"code":403,"metadata":{"reasons":["hate"],"flagged_input":"x"}}}`, true, false},
		{chat, 403, `{"error":{"code":403,"metadata":{"error_type":"content_policy_violation"}}}`, true, false},
		{chat, 200, `{"choices":[{"message":{},"finish_reason":"content_filter"}]}`, true, false},
		{chat, 200, `{"choices":[{"finish_reason":"content_filter: PROHIBITED_CONTENT"}]}`, true, false},
		{chat, 200, `{"choices":[{"message":{"refusal":"No."},"finish_reason":"stop"}]}`, true, false},
		{chat, 400, `{"error":{"code":400,"metadata":{"error_type":"refusal"}}}`, true, false},
		{chat, 422, `{"error":{"code":"content_filter"}}`, true, false},
		{chat, 200, `{"choices":[{"message":{"content":"The"},"finish_reason":"prohibited_content"}]}`, true, false},
		{responses, 400, `{"error":{"code":"invalid_prompt"}}`, true, false},
		{responses, 403, `{"error":{"code":"misalignment_policy_violation","type":"invalid_request_error"}}`, true, true},
		{responses, 200, `{"status":"failed","output":[],"error":{"code":"cyber_policy"}}`, true, false},
		{responses, 200, `{"status":"incomplete","output":[],"incomplete_details":{"reason":"content_filter"}}`, true, false},
		{responses, 200, `{"status":"completed","output":[{"type":"message","content":[{"type":"refusal","refusal":"No."}]}]}`, true, false},
		{anthropic, 400, `{"error":{"type":"invalid_request_error","message":"Output blocked by content filtering policy"}}`, true, false},
		{anthropic, 200, `{"content":[],"stop_reason":"refusal","stop_details":{"category":null,"explanation":null}}`, true, false},
		{anthropic, 200, `{"content":[],"stop_reason":"refusal","stop_details":{"category":"reasoning_extraction"}}`, true, true},

		{chat, 403, `{"error":{"code":"organization_policy"}}`, false, false},
		{chat, 500, `{"error":{"code":"content_filter_error"}}`, false, false},
		{chat, 400, `{"error":{"message":"Bad value: Output blocked by content filtering policy"}}`, false, false},
	} {
		model := llm.Chat{API: c.api, Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: canned{c.status, c.body, nil}}}}
		_, err := model.Answer(t.Context(), nil, nil)
		other := errors.As(err, new(*llm.LaterError)) || errors.Is(err, llm.ErrContextLength)
		if errors.Is(err, llm.ErrNoRepeat) != (c.final && c.api != anthropic) {
			t.Errorf("%d %s: it is wrong about a repeat: %v", c.status, c.body, err)
		}
		if errors.Is(err, llm.ErrDeclined) != c.declined || errors.Is(err, llm.ErrNoFallback) != c.final || c.declined && other {
			t.Errorf("%d %s: got %v", c.status, c.body, err)
		}
	}
}
