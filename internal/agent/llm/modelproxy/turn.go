package modelproxy

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json/jsontext"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// A Turn is the attempt whose program a proxy serves, in place of a launch. Its methods are called from several goroutines.
//
// The turn counts what each step has used, and it alone refuses a request for lack of room. The proxy's own room only makes
// requests wait for each other near a cap. The steps are only answers, since the turn records the calls.
type Turn interface {
	// Replay returns the recorded answer to a request, as the provider sent it. See Step.Question.
	Replay(question string) (answer []byte, found bool)
	// Admit returns nil if a request may go to the provider. It may wait.
	Admit(ctx context.Context) error
}

// volatile are the members in which clients put what differs in each run, and that the model does not read.
var volatile = []string{"prompt_cache_key", "user", "safety_identifier", "metadata", "client_metadata"}

// questionOf returns a text that is the same for requests that ask the same, however their JSON is laid out. It returns "" for
// a body that is not a JSON object.
func questionOf(to route, body []byte) string {
	value := jsontext.Value(bytes.Clone(body))
	if value.Format(jsontext.ReorderRawObjects(true), jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true)) != nil {
		return ""
	}
	members, err := readObject(value)
	if err != nil {
		return ""
	}

	parts := []string{"request", to.api, to.suffix}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if !slices.Contains(volatile, name) {
			parts = append(parts, name, string(members[name]))
		}
	}

	return events.DigestAll(parts...)
}

// replay returns the recorded answer to a request, or nil. It sets the request's question.
func (p *Proxy) replay(q *request, body []byte) *http.Response {
	if p.deps.Turn == nil || q.free {
		return nil
	}

	q.question = questionOf(q.route, body)
	recorded, found := p.deps.Turn.Replay(q.question)
	if !found {
		return nil
	}

	kind := "application/json"
	if answer.IsStream(bufio.NewReader(bytes.NewReader(recorded))) {
		kind = "text/event-stream"
	}

	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {kind}},
		Body: io.NopCloser(bytes.NewReader(recorded)), ContentLength: int64(len(recorded)),
	}
}

// admitToTurn asks the turn about a request that is open in the account.
func (p *Proxy) admitToTurn(ctx context.Context, q *request) error {
	if p.deps.Turn == nil || q.free {
		return nil
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.life, cancel)() //nolint:contextcheck // Close waits for this request, so it must end with the proxy too

	if err := p.deps.Turn.Admit(ctx); err != nil {
		p.settle(q, charge{})
		return refusedError{err, http.StatusPaymentRequired}
	}

	return nil
}

// openAIPaths has the path at which each of OpenAI's protocols generates answers.
var openAIPaths = map[string]string{company.APIChat: "/chat/completions", company.APIResponses: "/responses"}

// address returns where the provider generates answers in a protocol, without the query, or "" if that does not pass. A turn may
// use both of OpenAI's protocols, because its framework chooses between them.
func (p *Proxy) address(api string) string {
	address, _, _ := strings.Cut(p.cfg.URL, "?")
	switch own, other := openAIPaths[p.cfg.API], openAIPaths[api]; {
	case api == p.cfg.API:
		return address
	case p.deps.Turn != nil && own != "" && other != "":
		return strings.TrimSuffix(address, own) + other
	}

	return ""
}

// Env returns the variables with which the provider's usual clients ask a proxy at that URL.
func (c Config) Env(url, key string) []string {
	if c.API == company.APIAnthropic {
		return []string{"ANTHROPIC_BASE_URL=" + url, "ANTHROPIC_API_KEY=" + key}
	}

	return []string{"OPENAI_BASE_URL=" + url + "/v1", "OPENAI_API_KEY=" + key}
}

// Advice returns what to do about a program that has failed with this output, or "" unless it asks for the other protocol's key,
// and env lacks that.
func (c Config) Advice(env, output []string) string {
	lacks := "ANTHROPIC_API_KEY"
	if c.API == company.APIAnthropic {
		lacks = "OPENAI_API_KEY"
	}
	set := slices.ContainsFunc(env, func(entry string) bool { return strings.HasPrefix(entry, lacks+"=") })
	if set || !strings.Contains(strings.Join(output, "\n"), lacks) {
		return ""
	}

	return "the role's model_provider has the protocol " + c.API + ", so the node sets no " + lacks + ": change the program's client, or the provider; " +
		"a second provider needs a key of its own, in the role's env or secrets"
}
