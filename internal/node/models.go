package node

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// openModels takes the models' endpoints from the node file. Nothing is asked yet.
func (m *machine) openModels(context.Context) error {
	if e := m.Config.Embeddings; e.URL != "" {
		endpoint, err := m.endpoint("embeddings", e.EndpointSection)
		if err != nil {
			return err
		}
		m.Embeddings = &llm.Embeddings{Endpoint: endpoint, Width: e.Width}
	}
	if c := m.Config.Chat; c.URL != "" {
		endpoint, err := m.endpoint("chat", c)
		if err != nil {
			return err
		}
		m.Chat = &llm.Chat{Endpoint: endpoint}
	}
	return nil
}

// openChat returns the chat of a node file for a command that runs no node, nil if it has none.
func openChat(s nodeconfig.EndpointSection) (*llm.Chat, error) {
	if s.URL == "" {
		return nil, nil
	}
	chat := &llm.Chat{Endpoint: llm.Endpoint{URL: s.URL, Model: s.Model}}
	key, err := endpointKey("chat", s, func(string, error) {})
	if key != nil {
		chat.Key = key.Get
	}
	return chat, err
}

// endpoint returns the endpoint of a section of the node file.
func (m *machine) endpoint(name string, s nodeconfig.EndpointSection) (llm.Endpoint, error) {
	e := llm.Endpoint{URL: s.URL, Model: s.Model}
	key, err := endpointKey(name, s, m.readAgain)
	if key != nil {
		e.Key, m.renew = key.Get, append(m.renew, key.Again)
	}
	return e, err
}

// endpointKey reads the key of an endpoint, nil for none. It is read again when its file changes, and
// told hears of it.
func endpointKey(name string, s nodeconfig.EndpointSection, told func(setting string, err error)) (*reload.Value[string], error) {
	if s.KeyFile == "" {
		return nil, nil
	}
	setting := name + ".key_file"
	read := func() (string, error) {
		text, err := readSecret(s.KeyFile)
		key := strings.TrimSpace(text)
		if err == nil && (key == "" || strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' })) {
			err = errors.New(s.KeyFile + ": write the key alone into the file, on one line")
		}
		return key, err
	}
	key, err := reload.New(read, func(err error) { told(setting, err) }, s.KeyFile)
	if err != nil {
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("%s: %w", setting, err)}
	}
	return key, nil
}
