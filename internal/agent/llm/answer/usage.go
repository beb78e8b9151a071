// Package answer reads the events and the usage in the answer of a model's endpoint. The node's own client and the proxy
// of sandboxes share it.
package answer

import (
	"encoding/json"
	"slices"
)

// Usage is what an endpoint says that a request used. The figures are not validated.
type Usage struct {
	Reported bool  // false: the request may have used tokens, but their number is unknown
	Input    int64 // includes Cached and Written
	Cached   int64
	Output   int64   // includes thinking
	Written  int64   // to the prompt cache
	USD      float64 // 0: the endpoint states no cost
}

// ChatUsage reads the usage of a chat completion. It is decoded separately so that bad figures do not spoil a good answer.
func ChatUsage(body []byte) *Usage {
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
	more := extrasIn(body)
	if err != nil || u.Input == nil {
		return &Usage{}
	}
	// Some endpoints count thinking in the total alone, and omit completion_tokens if there was nothing else.
	if rest := more.Total - *u.Input; more.Total > 0 && rest > 0 && (u.Output == nil || rest > *u.Output) {
		u.Output = &rest
	}
	if u.Output == nil || *u.Input == 0 && *u.Output == 0 { // proxies fill in zeros
		return &Usage{}
	}

	return &Usage{Reported: true, Input: *u.Input, Cached: u.Details.Cached, Output: *u.Output, Written: more.Details.Written, USD: more.dollars()}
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

// usageFields returns the members of a response's usage, or nil.
func usageFields(body []byte) map[string]json.RawMessage {
	var response struct {
		Usage map[string]json.RawMessage `json:"usage"`
	}
	_ = json.Unmarshal(body, &response)
	return response.Usage
}

// ResponseUsage reads the usage of a response of the Responses API, which differs only in its names.
func ResponseUsage(body []byte) *Usage {
	u := usageFields(body)
	if u == nil {
		return &Usage{}
	}
	u["prompt_tokens"], u["completion_tokens"], u["prompt_tokens_details"] = u["input_tokens"], u["output_tokens"], u["input_tokens_details"]
	renamed, _ := json.Marshal(map[string]any{"usage": u}) // if it fails, the usage is unknown
	return ChatUsage(renamed)
}

// AnthropicUsage reads the usage of a message, in which input_tokens leaves out what the cache has read or written.
func AnthropicUsage(body []byte) *Usage {
	var response struct {
		Usage struct {
			Input   *int64 `json:"input_tokens"`
			Output  *int64 `json:"output_tokens"`
			Cached  int64  `json:"cache_read_input_tokens"`
			Written int64  `json:"cache_creation_input_tokens"`
		} `json:"usage"`
	}
	err := json.Unmarshal(body, &response)
	u := response.Usage
	if err != nil || u.Input == nil || u.Output == nil {
		return &Usage{}
	}
	input := *u.Input + u.Cached + u.Written
	absurd := func(n int64) bool { return n < 0 || n > 1<<60 } // the sum would hide it
	if input == 0 && *u.Output == 0 || slices.ContainsFunc([]int64{*u.Input, u.Cached, u.Written}, absurd) {
		return &Usage{}
	}

	return &Usage{Reported: true, Input: input, Cached: u.Cached, Written: u.Written, Output: *u.Output, USD: extrasIn(body).dollars()}
}
