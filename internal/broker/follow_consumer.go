package broker

import (
	"context"

	"github.com/nats-io/nuid"
)

type consumerConfig struct {
	Name          string   `json:"name"`
	DeliverPolicy string   `json:"deliver_policy"`
	StartSeq      uint64   `json:"opt_start_seq"`
	AckPolicy     string   `json:"ack_policy"`
	ReplayPolicy  string   `json:"replay_policy"`
	Filters       []string `json:"filter_subjects,omitempty"`
	Replicas      int      `json:"num_replicas"`
	Memory        bool     `json:"mem_storage"`
	Inactive      int64    `json:"inactive_threshold"`
}

func consumerName() string { return "follow-" + nuid.Next() }

// create makes the present consumer, unless there is a spare one.
func (f *follower) create(ctx context.Context) error {
	if f.spare != "" {
		f.name = f.spare
		f.spare = ""
		f.local = true
		return nil
	}

	f.name = consumerName()

	return f.askConsumer(ctx, &f.creating, func(ctx context.Context) (err error) {
		f.local, err = f.createAt(ctx, f.name, f.next)
		return err
	})
}

// createAt makes a consumer that begins at a position. It ignores how many messages the broker says are pending: the
// consumer's server may lag.
func (f *follower) createAt(ctx context.Context, name string, from uint64) (local bool, err error) {
	filters := f.filters
	if f.until > 0 {
		filters = nil
	}
	req := map[string]any{"stream_name": f.s.name, "action": "create", "config": consumerConfig{
		Name: name, DeliverPolicy: "by_start_sequence", StartSeq: from, AckPolicy: "none", ReplayPolicy: "instant",
		Filters: filters, Replicas: 1, Memory: true, Inactive: consumerUnused.Nanoseconds(),
	}}

	var made struct {
		Cluster struct {
			Leader string `json:"leader"`
		} `json:"cluster"`
	}
	err = f.s.js.ask(ctx, f.subject("CREATE", name), req, &made)

	return err == nil && made.Cluster.Leader == f.s.js.conn.nc.ConnectedServerName(), err
}

// subject is that of a request about a consumer.
func (f *follower) subject(verb, name string) string {
	return "CONSUMER." + verb + "." + f.s.name + "." + name
}

// remove deletes the present consumer; if that fails, the broker does it by itself.
func (f *follower) remove(ctx context.Context) {
	if f.s.js.conn.Connected() {
		_ = f.s.js.ask(context.WithoutCancel(ctx), f.subject("DELETE", f.name), struct{}{}, &struct{}{})
	}
}

// abandon deletes a consumer, if one is named, without the wait for an answer, which a lost server would never give.
func (f *follower) abandon(name string) {
	if name != "" {
		nc := f.s.js.conn.nc
		_ = nc.PublishRequest(api+f.subject("DELETE", name), nc.NewInbox(), nil)
	}
}
