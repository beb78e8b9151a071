// Package provider gets a role's requests to its language models. It finds each provider's address and key, bounds the
// node's requests to it, and turns to a role's fallbacks while a model is unavailable.
//
// The model is chosen for each request, below the turn, so a fallback repeats no call and spends no attempt. A turn
// stays with the model that answered last, which has its cache and its reasoning. If a model declines a request, one
// other is asked, since filters also stop harmless mail; asking all would shop around for one that does not decline. A
// full queue is no reason to fall back, or a short wait for a free local model would become a bill.
//
// Each node has its own circuit breaker for each model. Sharing them would cost a write for each request, to save one
// failed request for each node. An open breaker only changes the order of the models. A declined request does not
// count against it, and nor does a rate limit on a large one, since a stranger can cause both.
//
// A node needs the keys of all of a role's models to take its seat. Otherwise a missing key would be noticed only
// during an outage.
package provider

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Pool is what a node knows of the providers that its seats share. It is safe for concurrent use.
type Pool struct {
	Chat   *llm.Chat // of the node file; nil for none
	Secret func(ctx context.Context, name string) (string, error)
	Getenv func(name string) string
	Log    *slog.Logger // nil: nothing is logged
	Health health.Reporter

	Transport http.RoundTripper // nil: the network

	live    *Pool // see Aside
	inForce func() company.Company

	slots    sync.Map // *slots by the provider's name
	breakers sync.Map // *breaker by breakerKey
	large    sync.Map // *largeLimit by breakerKey
}

// Aside returns a pool for requests that must not disturb those of p, and whose models may come from a draft. It has breakers
// of its own. Its requests wait for the slots of p, as the company in force has them, and hold at most half of them.
func (p *Pool) Aside(inForce func() company.Company) *Pool {
	return &Pool{Chat: p.Chat, Secret: p.Secret, Getenv: p.Getenv, Transport: p.Transport, live: p, inForce: inForce}
}

// LimitAside returns how many requests a pool of Aside makes at once to a provider of a draft; 0 for any number.
func LimitAside(draft company.Provider, inForce company.Company) int {
	limit := draft.Concurrency
	if live := inForce.Providers[draft.Name].Concurrency; live > 0 && (limit == 0 || live < limit) {
		limit = live
	}
	return min(limit, max(1, limit/2))
}

// limitsOf returns the slots that a request to a provider needs, in the order in which it takes them.
func (p *Pool) limitsOf(to company.Provider) []limit {
	own := loadOrNew[slots](&p.slots, to.Name)
	if p.live == nil {
		return []limit{{own, to.Concurrency, "this node"}}
	}
	c := p.inForce()
	return []limit{
		{own, LimitAside(to, c), "the rehearsals on this node, which get half of it"},
		{loadOrNew[slots](&p.live.slots, to.Name), c.Providers[to.Name].Concurrency, "this node"},
	}
}

// breakerKey tells models apart, since most limits are those of one model. A revision that corrects an address or a key
// starts afresh.
type breakerKey struct{ provider, api, url, key, model string }

// Chain returns the chain of a role's models, or nil if there are none.
func (p *Pool) Chain(models []company.ModelChoice) *Chain {
	if len(models) == 0 {
		return nil
	}
	c := &Chain{log: p.Log}
	for _, m := range models {
		l := link{provider: m.Provider.Name, model: m.Name, price: m.Price, health: p.Health}
		l.open = func(ctx context.Context) (*llm.Chat, []string, error) { return p.open(ctx, m) }
		if l.provider == "" && p.Chat != nil {
			l.model = cmp.Or(l.model, p.Chat.Model)
		}
		key := breakerKey{l.provider, m.Provider.API, m.Provider.URL, m.Provider.Key, l.model}
		l.large = loadOrNew[largeLimit](&p.large, key)
		if l.provider != "" || len(models) > 1 {
			l.breaker = loadOrNew[breaker](&p.breakers, key)
		}
		if l.provider != "" {
			l.limits = p.limitsOf(m.Provider)
		}
		c.links = append(c.links, l)
	}
	return c
}

func loadOrNew[T any](m *sync.Map, key any) *T {
	value, ok := m.Load(key)
	if !ok {
		value, _ = m.LoadOrStore(key, new(T))
	}
	return value.(*T)
}

// ErrNoChat is the error of a model that names no provider, on a node whose file has no chat.
var ErrNoChat = errors.New("this node has no language model: name one in the section chat of its node file or with `tenure run --chat-url`, " +
	"give the role's model a provider, or place the seat on nodes that have one")

// open returns the endpoint of a model, and the secrets that its requests carry.
func (p *Pool) open(ctx context.Context, m company.ModelChoice) (chat *llm.Chat, secrets []string, err error) {
	switch {
	case m.Provider.Name != "":
		if chat, secrets, err = p.endpoint(ctx, m.Provider); err != nil {
			return nil, nil, fmt.Errorf("provider %s: %w", m.Provider.Name, err)
		}
	case p.Chat == nil:
		return nil, nil, ErrNoChat
	default:
		chat = new(*p.Chat)
	}
	chat.Model = cmp.Or(m.Name, chat.Model)
	if m.Options != nil {
		d := json.NewDecoder(bytes.NewReader(m.Options))
		d.UseNumber() // a seed may have more digits than a float64
		chat.Options = nil
		err = d.Decode(&chat.Options)
	}
	return chat, secrets, err
}

// maker says which variables the SDKs of a built-in provider read.
type maker struct {
	url     string // if the variable urlVar is not set
	urlVar  string
	keyVar  string
	authVar string            // a bearer token in place of the key; "" for none
	headers map[string]string // variables by header
}

var makers = map[string]maker{
	"anthropic": {url: "https://api.anthropic.com", urlVar: "ANTHROPIC_BASE_URL", keyVar: "ANTHROPIC_API_KEY", authVar: "ANTHROPIC_AUTH_TOKEN"},
	"openai": {
		url: "https://api.openai.com/v1", urlVar: "OPENAI_BASE_URL", keyVar: "OPENAI_API_KEY",
		headers: map[string]string{"OpenAI-Organization": "OPENAI_ORG_ID", "OpenAI-Project": "OPENAI_PROJECT_ID"},
	},
}

func (p *Pool) endpoint(ctx context.Context, spec company.Provider) (_ *llm.Chat, secrets []string, err error) {
	chat := &llm.Chat{API: llm.API(spec.API), Endpoint: llm.Endpoint{URL: spec.URL, Header: http.Header{}}}
	chat.Client.Transport = p.Transport
	secret := func(name string) (string, error) {
		value, err := p.Secret(ctx, name)
		value = strings.TrimSpace(value)
		if err == nil && strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }) {
			err = fmt.Errorf("secret %q: it has a line break or a character that no header can carry; store the value alone, on one line", name)
		}
		secrets = append(secrets, value)
		return value, err
	}
	var key string
	if spec.Key != "" {
		if key, err = secret(spec.Key); err != nil {
			return nil, nil, err
		}
	}
	if spec.URL == "" { // the environment's key goes to no address but the environment's
		if key, err = p.fromEnvironment(chat, makers[spec.Name], key); err != nil {
			return nil, nil, err
		}
	}
	if key != "" {
		chat.Key, secrets = func() string { return key }, append(secrets, key)
	}
	for name, text := range spec.Headers {
		if text, err = company.ExpandNodeSecrets(text, secret); err != nil {
			return nil, nil, err
		}
		chat.Header.Set(name, text)
	}
	return chat, secrets, nil
}

// fromEnvironment fills in a built-in provider. It returns key, or the environment's if that is "".
func (p *Pool) fromEnvironment(chat *llm.Chat, m maker, key string) (string, error) {
	get := func(name string) string { return strings.TrimSpace(p.Getenv(name)) }
	chat.URL = cmp.Or(get(m.urlVar), m.url)
	if u, err := url.Parse(chat.URL); err != nil || u.Hostname() == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
		return "", fmt.Errorf("%s is not an address without credentials; set it to one such as %s, or unset it, and restart the node", m.urlVar, m.url)
	}
	for header, name := range m.headers {
		if value := get(name); value != "" {
			chat.Header.Set(header, value)
		}
	}
	if key != "" {
		return key, nil
	}
	from := m.keyVar
	if get(from) == "" && m.authVar != "" && get(m.authVar) != "" {
		from, chat.KeyHeader = m.authVar, "Authorization"
	}
	switch key = get(from); {
	case key == "":
		return "", fmt.Errorf("%s is not set; start the node with it, or declare the provider with key: and the name of a secret", from)
	case strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", fmt.Errorf("%s has a blank or a character that no key has; set it to the key alone, and restart the node", from)
	}
	return key, nil
}
