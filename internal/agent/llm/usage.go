package llm

import "github.com/seat-tenure/tenure/internal/agent/llm/answer"

// TokenUsage is what an endpoint says that a request used. The figures are not validated.
type TokenUsage struct {
	Reported bool  // false: the request may have used tokens, but their number is unknown
	Input    int64 // includes Cached and Written
	Cached   int64
	Output   int64   // includes thinking
	Written  int64   // to the prompt cache
	USD      float64 // 0: the endpoint states no cost
}

func usageIn(body []byte) *TokenUsage        { return (*TokenUsage)(answer.ChatUsage(body)) }
func responseUsage(body []byte) *TokenUsage  { return (*TokenUsage)(answer.ResponseUsage(body)) }
func anthropicUsage(body []byte) *TokenUsage { return (*TokenUsage)(answer.AnthropicUsage(body)) }
