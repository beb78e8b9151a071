package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/check/launcher"
)

// multiplexedHandler echoes each turn's mail after the wait that it names.
const multiplexedHandler = `
require('readline').createInterface({input: process.stdin}).on('line', async line => {
  const turn = JSON.parse(line);
  if (turn.type === 'cancel') return;
  const message = turn.events[0].data;
  if (message.wait) await new Promise(resolve => setTimeout(resolve, message.wait));
  console.log(JSON.stringify({type: 'done', run: turn.run, reply: message}));
});
`

// maxConversations is the concurrency of the role that is measured.
const maxConversations = 1000

// Multiplexed is Tenure with one role, whose one JavaScript program gets all turns. Every node hosts a replica of the
// event log. With profiles, a folder, the program must be one of BuildProfiled.
func Multiplexed(program, profiles string) System {
	return MultiplexedHandler("tenure", program, profiles, []string{"node", "-e", multiplexedHandler})
}

// MultiplexedHandler is Multiplexed with another handler's command, under another name.
func MultiplexedHandler(name, program, profiles string, handler []string) System {
	return System{Name: name, Start: func(ctx context.Context, dir string, servers int) (*Serving, error) {
		var fleet []*node
		client := manyCallers()
		s := &Serving{Stop: func() (logs string) {
			client.CloseIdleConnections()
			for _, n := range fleet {
				n.Kill()
				logs += n.Log.Text() + "\n"
			}
			return logs[max(0, len(logs)-4000):]
		}}
		fleet, err := startFleet(ctx, program, dir, servers, handler)
		for _, n := range fleet {
			s.Processes = append(s.Processes, n.Cmd.Process.Pid)
			if err == nil {
				_, err = n.established(ctx, time.Now(), 1)
			}
		}
		if profiles != "" {
			s.Profile = func(name string) func() error { return profile(ctx, fleet, profiles, name) }
		}
		s.Send = func(ctx context.Context, server int, conversation, id, body string) error {
			return fleet[server].postMail(ctx, client, conversation, id, body)
		}
		if err == nil {
			err = s.ready(ctx, servers)
		}
		if err != nil {
			return nil, fmt.Errorf("%w\n%s", err, s.Stop())
		}
		return s, nil
	}}
}

// manyCallers is a client that keeps a connection for each conversation.
func manyCallers() *http.Client {
	return &http.Client{Timeout: mailWithin, Transport: &http.Transport{MaxIdleConnsPerHost: maxConversations}}
}

// startFleet returns the nodes that it has started, also with an error.
func startFleet(ctx context.Context, program, dir string, servers int, handler []string) (fleet []*node, err error) {
	command, err := json.Marshal(handler)
	if err != nil {
		return nil, err
	}
	doc := filepath.Join(dir, "company.yaml")
	const format = "company: {name: Acme}\nroles:\n" +
		"  - {handle: %s, title: Clerk, kind: agent, concurrency: %d, runner: {keep_alive: 5m, multiplex: true, exec: %s}}\n"
	if err := os.WriteFile(doc, fmt.Appendf(nil, format, Seat(0), maxConversations, command), 0o600); err != nil {
		return nil, err
	}
	routes, err := launcher.FreeAddrs(ctx, servers)
	if err != nil {
		return nil, err
	}
	for i, route := range routes {
		id := fmt.Sprint("node-", i+1)
		flags := []string{"--company", doc, "--node-id", id}
		if servers > 1 {
			flags = append(flags, "--coordination-type", "embedded-kv", "--stream-replicas", fmt.Sprint(servers), "--stream-cluster-name", "bench",
				"--stream-cluster-listen", route, "--stream-cluster-routes", "nats-route://"+strings.Join(routes, ",nats-route://"))
		}
		n, err := start(ctx, program, filepath.Join(dir, id), flags...)
		if err != nil {
			return fleet, err
		}
		fleet = append(fleet, n)
	}
	return fleet, nil
}

// postMail returns when the node has the record of the completed turn.
func (n *node) postMail(ctx context.Context, client *http.Client, conversation, id, body string) error {
	url := n.api.Addr() + "/seats/" + Seat(0) + "/mail?wait=50s&conversation=" + conversation
	text, err := roundTrip(ctx, client, url, n.api.Token, id, body)
	if err != nil {
		return err
	}
	var answer struct{ Completion struct{ Outcome string } }
	if err := json.Unmarshal(text, &answer); err != nil || answer.Completion.Outcome != "done" {
		return fmt.Errorf("mail %s was not completed: %s", id, text)
	}
	return nil
}
