package openai

import "strings"

// API names a protocol in which models are asked.
type API string

// The protocols that a Chat speaks.
const (
	ChatCompletions API = "openai-chat"
	Responses       API = "openai-responses"
	Anthropic       API = "anthropic"
)

// paths has what each protocol adds to a base address.
var paths = map[API]string{ChatCompletions: "/chat/completions", Responses: "/responses", Anthropic: "/messages"}

// Address returns the URL that c asks. OpenAI's SDKs take a base address with the version, and Anthropic's one without.
func (c *Chat) Address() string {
	path, known := paths[c.API]
	if !known {
		return c.URL
	}
	base, query, hasQuery := strings.Cut(c.URL, "?")
	scheme, rest, _ := strings.Cut(strings.TrimRight(base, "/"), "://")
	if !strings.HasSuffix(rest, path) {
		if c.API == Anthropic && !strings.HasSuffix(rest, "/v1") {
			rest += "/v1"
		}
		rest += path
	}
	if hasQuery {
		rest += "?" + query
	}
	return scheme + "://" + rest
}
