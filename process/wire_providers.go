package process

import (
	"os"
	"strings"

	"github.com/seat-tenure/tenure/internal/model/provider"
	"github.com/seat-tenure/tenure/process/config"
	"github.com/seat-tenure/tenure/secret"
)

// wireProviders lets roles reach the language models of providers. A model's runner checks their keys in the preflight.
func (n *Node) wireProviders() module {
	getenv := func(name string) string {
		value := n.getenv(name)
		if strings.HasSuffix(name, "_KEY") {
			n.seenSecrets.Add(value)
		}
		return value
	}
	n.providers = &provider.Pool{Chat: n.Chat, Secret: n.cachedSecrets.Get, Getenv: getenv, Transport: n.modelTransport, Log: n.Log}
	return module{}
}

// OpenProviders returns the providers as a node with that configuration would reach them, and starts nothing.
func OpenProviders(cfg config.Config) (*provider.Pool, error) {
	chat, err := openChat(cfg.Chat)
	return &provider.Pool{Chat: chat, Secret: secret.Vault(cfg.Secrets).Get, Getenv: os.Getenv}, err
}

// ownModels returns the models of a seat that learns with them, or nil if it learns with the node's chat. So what a
// role says to a provider goes to no other model, unless the role asks for that.
func (a agents) ownModels(handle string) *provider.Chain {
	role, _ := a.n.company().Role(handle)
	if !role.Runner.HasProvider() || role.ReflectsOnChat {
		return nil
	}
	return a.n.providers.Chain(role.Runner.Models())
}
