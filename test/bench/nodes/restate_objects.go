package nodes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// restateWaiting is restateHandler with a wait. A plain timer costs Restate less than a journaled step would.
const restateWaiting = `
const restate = require('@restatedev/restate-sdk');
async function turn(context, message) {
  if (message.wait) await new Promise(resolve => setTimeout(resolve, message.wait));
  context.set('last', message);
  return message;
}
const services = [restate.object({name: 'conversation', handlers: {turn}})];
const [host, port] = process.argv[1].split(':');
require('http2').createServer(restate.createEndpointHandler({services})).listen(port, host);
`

// restateCluster is the setting that Restate's manual gives for three servers. As in Tenure, a write is on two of them
// before it counts.
const restateCluster = `
node-name = "node-%d"
cluster-name = "bench"
auto-provision = %t
default-replication = 2
metadata-client.addresses = [%s]
`

// RestateObjects is Restate with a virtual object for each conversation. modules is as for Restate.
func RestateObjects(modules string) System {
	return RestateHandler(modules, func() (string, error) { return restateWaiting, nil }, "")
}

// RestateHandler is RestateObjects with other JavaScript. That must serve the handler turn of the object conversation at
// the address in its first argument, and each of its results must have lastWord.
func RestateHandler(modules string, source func() (string, error), lastWord string) System {
	return System{Name: "restate", Start: func(ctx context.Context, dir string, servers int) (*Serving, error) {
		script, errScript := source()
		addrs, err := launcher.FreeAddrs(ctx, 3*servers+1)
		if err := errors.Join(errScript, err); err != nil {
			return nil, err
		}
		admin, ingress, fabric, service := addrs[:servers], addrs[servers:2*servers], addrs[2*servers:3*servers], addrs[3*servers]
		handler := Command(ctx, "node", "-e", script, service)
		handler.Env = append(os.Environ(), "NODE_PATH="+modules, "RESTATE_LOGGING=ERROR")
		commands, members := []*exec.Cmd{handler}, ""
		for _, addr := range fabric {
			members += `"http://` + addr + `",`
		}
		for i := range servers {
			config, name := fmt.Appendf(nil, restateConfig, admin[i], ingress[i], fabric[i]), fmt.Sprintf("restate-%d.toml", i+1)
			if servers > 1 {
				config = fmt.Appendf(config, restateCluster, i+1, i == 0, members)
			}
			if err := os.WriteFile(filepath.Join(dir, name), config, 0o600); err != nil {
				return nil, err
			}
			server := Command(ctx, RestateServer(modules), "--no-logo", "-c", name)
			server.Dir, commands = dir, append(commands, server)
		}
		client := manyCallers()
		s := &Serving{Send: func(ctx context.Context, server int, conversation, id, body string) error {
			result, err := roundTrip(ctx, client, "http://"+ingress[server]+"/conversation/"+conversation+"/turn", "", id, body)
			if err == nil && !bytes.Contains(result, []byte(lastWord)) {
				err = fmt.Errorf("message %s got no whole reply: %s", id, result)
			}
			return err
		}}
		s.Stop = func() string {
			client.CloseIdleConnections()
			for _, cmd := range commands[:len(s.Processes)] {
				Kill(cmd)
			}
			return "" // they write to stderr
		}
		for _, cmd := range commands {
			if err := cmd.Start(); err != nil {
				s.Stop()
				return nil, err
			}
			s.Processes = append(s.Processes, cmd.Process.Pid)
		}
		err = Deploy(ctx, client, admin[0], service)
		if err == nil {
			err = s.ready(ctx, servers)
		}
		if err != nil {
			s.Stop()
			return nil, fmt.Errorf("it did not start: %w", err)
		}
		return s, nil
	}}
}
