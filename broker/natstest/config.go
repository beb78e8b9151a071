package natstest

import "github.com/seat-tenure/tenure/broker"

// ServerConfig returns a copy of what server i starts with.
func (b *Brokers) ServerConfig(i int) broker.ServerConfig {
	cfg := b.configs[i]
	if cfg.Cluster != nil {
		cfg.Cluster = new(*cfg.Cluster)
	}
	return cfg
}
