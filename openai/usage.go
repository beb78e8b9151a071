package openai

import "encoding/json"

// TokenUsage is what an endpoint says that a request used. The figures are not validated.
type TokenUsage struct {
	Reported bool  // false: the request may have used tokens, but their number is unknown
	Input    int64 // includes Cached
	Cached   int64
	Output   int64
}

// usageIn reads the usage of a response. It is decoded separately so that bad figures do not spoil a good answer.
func usageIn(body []byte) *TokenUsage {
	var response struct {
		Usage struct {
			Input   *int64 `json:"prompt_tokens"`
			Output  *int64 `json:"completion_tokens"`
			Details struct {
				Cached int64 `json:"cached_tokens"`
			} `json:"prompt_tokens_details"`
		} `json:"usage"`
	}
	err := json.Unmarshal(body, &response)
	u := response.Usage
	if err != nil || u.Input == nil || u.Output == nil || *u.Input == 0 && *u.Output == 0 { // proxies fill in zeros
		return &TokenUsage{}
	}
	return &TokenUsage{Reported: true, Input: *u.Input, Cached: u.Details.Cached, Output: *u.Output}
}
