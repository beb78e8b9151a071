package nodes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// measureMove moves the seat of a node that has stopped. A single embedded server takes no other node, so its store goes to
// a broker in this process.
func (d Desk) measureMove(ctx context.Context, data string, body func() string) (longestWait, takes time.Duration, err error) {
	const secret = "not-a-secret-of-anybody"
	work := filepath.Dir(data)
	addrs, err := launcher.FreeAddrs(ctx, 1)
	if err := errors.Join(err, os.Rename(filepath.Join(data, "jetstream"), filepath.Join(work, "broker"))); err != nil {
		return 0, 0, err
	}
	server, err := server.Start(ctx, server.Config{
		Name: "node-1", StoreDir: filepath.Join(work, "broker"), Prefix: nodeconfig.Default().Stream.Prefix, Listen: addrs[0], Secret: secret, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return 0, 0, err
	}
	defer server.Shutdown()
	external := []string{"--stream-type", "external", "--stream-urls", "nats://node:" + secret + "@" + addrs[0]}
	from, err := d.holder(ctx, data, external...)
	if err != nil {
		return 0, 0, err
	}
	s := serve(ctx, []*node{from}, "", d.post(false))
	defer s.Stop()
	to, err := start(ctx, d.Program, filepath.Join(work, "node-2"), append(external, "--coordination-type", "embedded-kv", "--node-id", "node-2")...)
	if err != nil {
		return 0, 0, err
	}
	defer to.Kill()
	if err := s.Send(ctx, 0, "before-move", "before-move", body()); err != nil {
		return 0, 0, err
	}
	return move(ctx, s, from, to, body)
}

// move hands the seat to another node, once that has read the log. Meanwhile a caller sends one message after the other, until
// that node has answered one.
func move(ctx context.Context, s *Serving, from, to *node, body func() string) (longestWait, takes time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	if err := settled(ctx, to); err != nil {
		return 0, 0, err
	}
	type holding struct {
		Seat struct{ Owner events.Incarnation }
	}
	began, seat := time.Now(), map[string]any{"h": Seat(0)}
	answer, err := ask[struct{ MoveSeat struct{ Message string } }](ctx, from,
		`mutation($h:ID!){moveSeat(handle:$h,to:"node-2",reason:"measuring"){... on Refused{message}}}`, seat)
	if answer.MoveSeat.Message != "" {
		err = errors.New(answer.MoveSeat.Message)
	}
	for i, moved := 0, false; err == nil && !moved; i++ {
		var now holding
		now, err = ask[holding](ctx, from, `query($h:ID!){seat(handle:$h){owner}}`, seat)
		id, sent := fmt.Sprint("moving-", i), time.Now()
		err = errors.Join(err, s.Send(ctx, 0, id, id, body()))
		longestWait, moved = max(longestWait, time.Since(sent)), now.Seat.Owner.NodeID() == "node-2"
	}
	return longestWait, time.Since(began), err
}

// settled waits until a node uses less than a tenth of a core.
func settled(ctx context.Context, n *node) error {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	for before := math.Inf(-1); ; {
		if err := pause(ctx, time.Second); err != nil {
			return err
		}
		used, err := processorTime(n.Cmd.Process.Pid)
		if err != nil || used-before < 0.1 {
			return err
		}
		before = used
	}
}
