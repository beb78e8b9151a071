package llm

import "strings"

// API names a protocol in which models are asked.
type API string

// The protocols that a Chat speaks.
const (
	ChatCompletions API = "openai-chat"
	Responses       API = "openai-responses"
	Anthropic       API = "anthropic"
)

// A protocol translates between conversations and one wire format. Its functions are pure.
type protocol struct {
	path     string // after a base address
	encode   func(request) object
	assemble func(text textSink, maxCalls int) assembler
	decode   func(body []byte) (reply, error)
	usage    func(body []byte) *TokenUsage
}

var protocols = map[API]protocol{
	"":              {"", encodeCompletion, newCompletionStream, decodeCompletion, usageIn},
	ChatCompletions: {"/chat/completions", encodeCompletion, newCompletionStream, decodeCompletion, usageIn},
	Responses:       {"/responses", encodeResponse, newResponseStream, decodeResponse, responseUsage},
	Anthropic:       {"/messages", encodeAnthropic, newAnthropicStream, decodeAnthropic, anthropicUsage},
}

// A reply is a decoded response, which has not been checked yet.
type reply struct {
	message *ChatMessage // nil if there is none
	ended   string       // why the model stopped
	refusal string       // why it declined to answer
	final   bool         // no other model is to be asked instead
	failed  *failure
}

// Address returns the URL that c asks. OpenAI's SDKs take a base address with the version, and Anthropic's one without.
func (c *Chat) Address() string {
	path := protocols[c.API].path
	if path == "" {
		return c.URL
	}
	base, query, hasQuery := strings.Cut(c.URL, "?")
	scheme, rest, absolute := strings.Cut(strings.TrimRight(base, "/"), "://")
	if !absolute {
		return c.URL
	}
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
