package nodes

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

const serviceToken = "the-benchmarks-token-of-the-agent"

// serviceHandler does the work of multiplexedHandler for WebSockets, at the address in its first argument. Like
// the SDKs, it refuses a connection without the token.
const serviceHandler = `
const {WebSocketServer} = require('ws');
const [host, port] = process.argv[1].split(':');
const verifyClient = ({req}) => req.headers.authorization === 'Bearer ' + process.env.AGENT_TOKEN;
const server = new WebSocketServer({host, port, backlog: 4096, verifyClient}, () => console.log('listening'));
server.on('connection', socket => socket.on('message', async line => {
  const turn = JSON.parse(line);
  if (turn.type !== 'turn') return;
  const message = turn.events[0].data;
  if (message.wait) await new Promise(resolve => setTimeout(resolve, message.wait));
  socket.send(JSON.stringify({type: 'done', run: turn.run, reply: message}));
}));
`

const serviceCompany = `company: {name: Acme}
roles:
  - handle: %s
    title: Clerk
    kind: agent
    concurrency: %d
    secrets: {agent: agent-token}
    runner:
      keep_alive: 5m
      service: {url: "ws://%s/", headers: {Authorization: "Bearer ${secret:agent}"}}
`

// Service is a variant of Multiplexed whose one JavaScript process is a service. modules is the absolute path of a
// node_modules with the package ws.
func Service(program, profiles, modules string) System {
	const name = "service"
	return System{Name: name, Variant: true, Start: func(ctx context.Context, dir string, servers int) (*Serving, error) {
		secrets := filepath.Join(dir, "secrets")
		if err := writeServiceToken(secrets); err != nil {
			return nil, err
		}

		handler, addr, err := startService(ctx, modules)
		if err != nil {
			return nil, err
		}
		company := fmt.Sprintf(serviceCompany, Seat(0), maxConversations, addr)
		s, err := fleetSystem(name, program, profiles, company, postMail, "--secrets-dir", secrets).Start(ctx, dir, servers)
		if err != nil {
			handler.Kill()
			return nil, err
		}

		s.Processes = append(s.Processes, handler.Cmd.Process.Pid) // a program counts too, as its node's child
		stopFleet := s.Stop
		s.Stop = func() string {
			defer handler.Kill()
			return stopFleet()
		}

		return s, nil
	}}
}

func writeServiceToken(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "agent-token"), []byte(serviceToken), 0o600)
}

// startService returns when the handler listens.
func startService(ctx context.Context, modules string) (handler *launcher.Process, addr string, err error) {
	addrs, err := launcher.FreeAddrs(ctx, 1)
	if err != nil {
		return nil, "", err
	}
	cmd := Command(ctx, "node", "-e", serviceHandler, addrs[0])
	cmd.Env = append(os.Environ(), "NODE_PATH="+modules, "AGENT_TOKEN="+serviceToken)
	handler, err = launcher.Start(cmd)
	if err != nil {
		return nil, "", err
	}

	if _, err := handler.AwaitLine(0, peerUpWithin, func(line string) bool { return line == "listening" }); err != nil {
		handler.Kill()
		return nil, "", fmt.Errorf("the service did not start: %w", err)
	}

	return handler, addrs[0], nil
}
