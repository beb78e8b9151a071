package openai

import "encoding/json"

// TokenUsage is what an endpoint says that a request used. The figures are not validated.
type TokenUsage struct {
	Reported bool  // false: the request may have used tokens, but their number is unknown
	Input    int64 // includes Cached and Written
	Cached   int64
	Output   int64   // includes thinking
	Written  int64   // to the prompt cache
	USD      float64 // 0: the endpoint states no cost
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
	u, more := response.Usage, extrasIn(body)
	if err != nil || u.Input == nil {
		return &TokenUsage{}
	}
	// Some endpoints count thinking in the total alone, and omit completion_tokens if there was nothing else.
	if rest := more.Total - *u.Input; more.Total > 0 && rest > 0 && (u.Output == nil || rest > *u.Output) {
		u.Output = &rest
	}
	if u.Output == nil || *u.Input == 0 && *u.Output == 0 { // proxies fill in zeros
		return &TokenUsage{}
	}
	return &TokenUsage{Reported: true, Input: *u.Input, Cached: u.Details.Cached, Output: *u.Output, Written: more.Details.Written, USD: more.dollars()}
}

// usageExtras are the figures that only some endpoints send, or send in other forms.
type usageExtras struct {
	Total   int64 `json:"total_tokens"`
	Details struct {
		Written int64 `json:"cache_write_tokens"`
	} `json:"prompt_tokens_details"`
	Cost   float64 `json:"cost"`
	OwnKey bool    `json:"is_byok"`
	Costs  struct {
		Upstream float64 `json:"upstream_inference_cost"`
	} `json:"cost_details"`
}

func extrasIn(body []byte) usageExtras {
	var response struct {
		Usage usageExtras `json:"usage"`
	}
	_ = json.Unmarshal(body, &response) // skips a figure of another type, which must not spoil the rest
	return response.Usage
}

// dollars returns the whole cost of the request, or 0 if it is unknown. With the user's own key at the provider,
// OpenRouter's cost is only its fee; otherwise it includes the provider's.
func (u usageExtras) dollars() float64 {
	switch {
	case u.Cost < 0 || u.OwnKey && u.Costs.Upstream <= 0:
		return 0
	case u.OwnKey:
		return u.Cost + u.Costs.Upstream
	}
	return u.Cost
}
