package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

// restateHandler is a virtual object that stores one key. It replies with the address of the server that ran it, which
// leads the object's partition.
const restateHandler = `
const restate = require('@restatedev/restate-sdk');
async function turn(context, message) {
  context.set('last', message);
  return context.request().attemptHeaders.get('x-server');
}
const handle = restate.createEndpointHandler({services: [restate.object({name: 'seat', handlers: {turn}})]});
require('http2').createServer((request, response) => {
  request.headers['x-server'] = request.socket.remoteAddress;
  handle(request, response);
}).listen(9080, process.argv[1]);
`

// restateConfig has the replication that Restate's manual gives for three servers. Its timings are the defaults.
const restateConfig = `
node-name = %q
cluster-name = "bench"
auto-provision = %t
default-replication = 2
metadata-client.addresses = [%s]
advertised-host = %[4]q
bind-ip = %[4]q
listen-mode = "tcp"
disable-telemetry = true
`

// restateKeys is how many objects are asked to find one on each server.
const restateKeys = 24

// askAgain is how long a caller waits for Restate before it repeats its request.
const askAgain = 2 * time.Second

// A cluster is Restate with a server on each machine of a network. Its handler runs beside this process, and is never lost.
type cluster struct{ *network }

// startCluster takes the absolute path of the node_modules with Restate's server and SDK.
func startCluster(ctx context.Context, n *network, modules string) (cluster, error) {
	handler := nodes.Command(ctx, "node", "-e", restateHandler, n.host.ip)
	handler.Env = append(os.Environ(), "NODE_PATH="+modules, "RESTATE_LOGGING=ERROR")
	if err := handler.Start(); err != nil {
		return cluster{}, err
	}
	n.stops = append(n.stops, func() { nodes.Kill(handler) })
	members := ""
	for _, m := range n.machines {
		members += `"http://` + m.ip + `:5122",`
	}
	for i, m := range n.machines {
		if err := os.WriteFile(filepath.Join(n.dir, m.id+".toml"), fmt.Appendf(nil, restateConfig, m.id, i == 0, members, m.ip), 0o600); err != nil {
			return cluster{}, err
		}
		m.command = []string{nodes.RestateServer(modules), "--no-logo", "-c", m.id + ".toml"}
		if err := m.start(ctx); err != nil {
			return cluster{}, err
		}
	}
	if err := nodes.Deploy(ctx, callers, n.machines[0].ip+":9070", n.host.ip+":9080"); err != nil {
		return cluster{}, fmt.Errorf("it did not start: %w", err)
	}
	return cluster{n}, nil
}

func (c cluster) holders(ctx context.Context) (map[*machine][]string, error) {
	seats := map[*machine][]string{}
	for i := range restateKeys {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		ip, err := c.turn(ctx, c.machines[i%len(c.machines)], seatName(i), rand.Text())
		cancel()
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(c.machines, func(m *machine) bool { return m.ip == ip })
		if at < 0 {
			return nil, fmt.Errorf("%s ran on %q, which is no server", seatName(i), ip)
		}
		seats[c.machines[at]] = append(seats[c.machines[at]], seatName(i))
	}
	return seats, nil
}

// ask repeats the request under one key, because a server may keep one that it has sent on to a silent peer.
func (c cluster) ask(ctx context.Context, via *machine, seat string) error {
	key := rand.Text()
	return poll.For(ctx, giveUp, probeEvery, func() error {
		ctx, cancel := context.WithTimeout(ctx, askAgain)
		defer cancel()
		_, err := c.turn(ctx, via, seat, key)
		return err
	})
}

func (cluster) turn(ctx context.Context, via *machine, seat, key string) (server string, err error) {
	header := http.Header{"Idempotency-Key": {key}}
	err = call(ctx, http.MethodPost, via.ip+":8080/seat/"+seat+"/turn", `{"text":"Where is my parcel?"}`, header, &server)
	return server, err
}
