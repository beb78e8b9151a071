package nodes

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// A poster sends a message through a node, and returns when the node has the record of the completed turn.
type poster func(ctx context.Context, n *node, client *http.Client, conversation, id, body string) error

// fleetSystem is Tenure with that company, and further flags for its nodes. Every node hosts a replica of the event log.
func fleetSystem(name, program, profiles, company string, post poster, flags ...string) System {
	return System{Name: name, Start: func(ctx context.Context, dir string, servers int) (*Serving, error) {
		fleet, err := startFleet(ctx, program, dir, company, servers, flags)
		s := serve(ctx, fleet, profiles, post)
		for _, n := range fleet {
			if err == nil {
				_, err = n.established(ctx, time.Now(), 1)
			}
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

// serve returns running nodes as a system at work.
func serve(ctx context.Context, fleet []*node, profiles string, post poster) *Serving {
	client := manyCallers()
	s := &Serving{Stop: func() (logs string) {
		client.CloseIdleConnections()
		for _, n := range fleet {
			n.Kill()
			logs += n.Log.Text() + "\n"
		}
		return logs[max(0, len(logs)-4000):]
	}}
	for _, n := range fleet {
		s.Processes = append(s.Processes, n.Cmd.Process.Pid)
	}
	if profiles != "" {
		s.Profile = func(name string) func() error { return profile(ctx, fleet, profiles, name) }
	}
	s.Send = func(ctx context.Context, server int, conversation, id, body string) error {
		return post(ctx, fleet[server], client, conversation, id, body)
	}
	return s
}

// manyCallers is a client that keeps a connection for each conversation.
func manyCallers() *http.Client {
	return &http.Client{Timeout: mailWithin, Transport: &http.Transport{MaxIdleConnsPerHost: maxConversations}}
}

// startFleet returns the nodes that it has started, also with an error.
func startFleet(ctx context.Context, program, dir, company string, servers int, common []string) (fleet []*node, err error) {
	doc := filepath.Join(dir, "company.yaml")
	if err := os.WriteFile(doc, []byte(company), 0o600); err != nil {
		return nil, err
	}
	routes, err := launcher.FreeAddrs(ctx, servers)
	if err != nil {
		return nil, err
	}
	for i, route := range routes {
		id := fmt.Sprint("node-", i+1)
		flags := append([]string{"--company", doc, "--node-id", id}, common...)
		if servers > 1 {
			flags = append(flags, "--coordination-type", "embedded-kv", "--stream-replicas", fmt.Sprint(servers), "--stream-cluster-name", "bench",
				"--stream-cluster-listen", route, "--stream-cluster-routes", "nats-route://node:secret@"+strings.Join(routes, ",nats-route://node:secret@"))
		}
		n, err := start(ctx, program, filepath.Join(dir, id), flags...)
		if err != nil {
			return fleet, err
		}
		fleet = append(fleet, n)
	}
	return fleet, nil
}
