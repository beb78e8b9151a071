package provider

import (
	"context"
	"fmt"
	"maps"
	"net/http"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Access is what it takes to ask a provider from this node. It holds secrets.
type Access struct {
	URL     string      // at which the provider generates answers
	Header  http.Header // with the key
	Secrets []string    // that Header has
}

// Access finds a provider's address and key, for requests that another program has written.
func (p *Pool) Access(ctx context.Context, to company.Provider) (Access, error) {
	chat, secrets, err := p.endpoint(ctx, to)
	if err != nil {
		return Access{}, fmt.Errorf("provider %s: %w", to.Name, err)
	}

	header := http.Header{}
	switch {
	case chat.Key == nil:
	case chat.API == llm.Anthropic && chat.KeyHeader == "":
		header.Set("X-Api-Key", chat.Key())
	default:
		header.Set("Authorization", "Bearer "+chat.Key())
	}
	maps.Copy(header, chat.Header)

	return Access{URL: chat.Address(), Header: header, Secrets: secrets}, nil
}

// Transport returns the transport for such requests, which notices dead connections.
func Transport() http.RoundTripper { return llm.DefaultTransport() }
