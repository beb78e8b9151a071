package natstest

import (
	"fmt"

	natsserver "github.com/nats-io/nats-server/v2/server"
)

// inside returns the NATS server within server i, for what no client can do or see.
func (b *Brokers) inside(i int) *natsserver.Server {
	provider, _ := b.servers[i].InProcess()
	return provider.(*natsserver.Server)
}

// Redirect has server i deliver to another subject what is published to this one, until restore.
func (b *Brokers) Redirect(i int, subject, to string) (restore func(), err error) {
	account, err := b.inside(i).LookupAccount(natsserver.DEFAULT_GLOBAL_ACCOUNT)
	if err != nil {
		return nil, err
	}
	return func() { account.RemoveMapping(subject) }, account.AddMapping(subject, to)
}

// CopyOf describes server i's own copy of a stream.
func (b *Brokers) CopyOf(i int, name string) string {
	info, err := b.inside(i).Jsz(&natsserver.JSzOptions{Accounts: true, Streams: true})
	if err != nil {
		return err.Error()
	}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Name == name {
				return fmt.Sprintf("%d messages up to %d", stream.State.Msgs, stream.State.LastSeq)
			}
		}
	}

	return "no copy"
}

// ConsumersOn counts the consumers that server i runs.
func (b *Brokers) ConsumersOn(i int) int {
	info, err := b.inside(i).Jsz(nil)
	if err != nil {
		return -1
	}
	return info.Consumers
}
