package broker

import (
	"context"

	"github.com/nats-io/nats.go"
)

// unheardWitnesses bounds the secrets that wait for a node. A witness sends its own once through each server.
const unheardWitnesses = 64

// endedSubject is among those of the bus, which only nodes may use.
func endedSubject(prefix string) string { return prefix + ".ops._ended" }

// TellEnd sends a witness's secret to all nodes of the fleet cfg.Prefix, and returns nil once one of them has it.
func TellEnd(ctx context.Context, cfg ConnectConfig, secret string) error {
	subject := endedSubject(cfg.Prefix)
	cfg.Prefix = "" // any server will do
	cfg.onlyURLs = true
	c, err := Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()

	ctx, cancel := c.bound(ctx, DefaultTimeout)
	defer cancel()
	_, err = c.nc.RequestWithContext(ctx, subject, []byte(secret))

	return err
}

// RefusedCredentials reports whether TellEnd has failed because the server does not take the credentials.
func RefusedCredentials(err error) bool { return unauthorized(err) }

// HearEnds calls heard with what TellEnd sends, one secret at a time, until ctx ends. A witness is answered before that, so that
// it need not stay while the log elects a leader.
func (j *JetStream) HearEnds(ctx context.Context, heard func(secret string)) error {
	secrets := make(chan string, unheardWitnesses)
	sub, err := j.conn.nc.Subscribe(endedSubject(j.subjects.Prefix()), func(m *nats.Msg) {
		select {
		case secrets <- string(m.Data):
			_ = m.Respond(nil) // without an answer, the witness sends it again
		default:
		}
	})
	if err != nil {
		return askError(err)
	}
	defer func() { _ = sub.Unsubscribe() }() // it fails only where the connection is closed

	for {
		select {
		case secret := <-secrets:
			heard(secret)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Advertised returns the URLs at which the servers of the cluster say that they take clients.
func (j *JetStream) Advertised() []string { return j.conn.nc.DiscoveredServers() }
