package llm_test

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// FuzzUsage: thinking and costs count once, and a figure of another form spoils no other.
func FuzzUsage(f *testing.F) {
	const plain = `"prompt_tokens":1000,"completion_tokens":50,`
	cases := map[string]llm.TokenUsage{
		plain + `"total_tokens":9050`: {Output: 8050},
		plain + `"total_tokens":1050,"completion_tokens_details":{"reasoning_tokens":40}`: {Output: 50},
		plain + `"total_tokens":0`:                                                      {Output: 50},
		plain + `"total_tokens":"many","cost":0.5`:                                      {Output: 50, USD: 0.5},
		`"prompt_tokens":1000,"total_tokens":1200`:                                      {Output: 200},
		plain + `"prompt_tokens_details":{"cached_tokens":7,"cache_write_tokens":9}`:    {Output: 50, Cached: 7, Written: 9},
		plain + `"cost":0.5,"cost_details":{"upstream_inference_cost":0.5}`:             {Output: 50, USD: 0.5},
		plain + `"cost":1,"is_byok":true,"cost_details":{"upstream_inference_cost":20}`: {Output: 50, USD: 21},
		plain + `"cost":1,"is_byok":true`:                                               {Output: 50},
		plain + `"cost":{"total":1},"total_tokens":1060`:                                {Output: 60},
		plain + `"cost":-1`: {Output: 50},
	}
	for figures := range cases {
		f.Add(figures)
	}
	f.Fuzz(func(t *testing.T, figures string) {
		m, err := canned{200, `{"choices":[{"message":{"content":"Hello."}}],"usage":{` + figures + `}}`, nil}.answer(t)
		want, known := cases[figures]
		want.Reported, want.Input = true, 1000
		if known && (err != nil || *m.Usage != want) || m.Usage != nil && m.Usage.USD < 0 {
			t.Errorf("%s: got %+v, %v; want %+v", figures, m.Usage, err, want)
		}
	})
}

func TestEmptyCreditIsALimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status int
		body   string
		want   bool
	}{
		{402, ``, true},
		{200, `{"error":{"code":402,"message":"Insufficient credits"}}`, true},
		{400, `{"error":{"type":"invalid_request_error","message":"Your credit balance is too low to access the Anthropic API."}}`, true},
		{403, `{"error":{"code":"insufficient_quota"}}`, true},
		{400, `{"error":{"message":"Invalid content: Your credit balance is too low"}}`, false},
		{401, ``, false},
	} {
		_, err := canned{c.status, c.body, nil}.answer(t)
		later, _ := errors.AsType[*llm.LaterError](err)
		if err == nil || (later != nil && later.Limited && !later.Refused) != c.want {
			t.Errorf("%d %s: got %#v, want a limit: %t", c.status, c.body, err, c.want)
		}
	}
}
