package node

import (
	"os"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// wireProviders lets roles reach the language models of providers. A model's runner checks their keys in the preflight.
func (n *Node) wireProviders(secrets secretReader, report health.Reporter) (*provider.Pool, module) {
	getenv := func(name string) string {
		value := n.getenv(name)
		if strings.HasSuffix(name, "_KEY") {
			n.seenSecrets.Add(value)
		}
		return value
	}
	return &provider.Pool{Chat: n.Chat, Secret: secrets, Getenv: getenv, Transport: n.modelTransport, Log: n.Log, Health: report}, module{}
}

// OpenProviders returns the providers as a node with that configuration would reach them, and starts nothing.
func OpenProviders(cfg nodeconfig.Config) (*provider.Pool, error) {
	chat, err := openChat(cfg.Chat)
	return &provider.Pool{Chat: chat, Secret: secret.Vault(cfg.Secrets).Get, Getenv: os.Getenv}, err
}
