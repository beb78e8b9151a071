package nodes

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// restateHandler is a virtual object that stores one key, as a seat remembers its turn.
const restateHandler = `
const restate = require('@restatedev/restate-sdk');
async function turn(context, message) {
  context.set('last', message);
  return message;
}
const services = [restate.object({name: 'seat', handlers: {turn}})];
const [host, port] = process.argv[1].split(':');
require('http2').createServer(restate.createEndpointHandler({services})).listen(port, host);
`

// restateConfig changes nothing but addresses, logging and telemetry.
const restateConfig = `
admin.bind-address = "%s"
ingress.bind-address = "%s"
bind-address = "%s"
advertised-address = "http://%[3]s"
advertised-host = "127.0.0.1"
bind-ip = "127.0.0.1"
listen-mode = "tcp"
log-filter = "error"
disable-telemetry = true
`

// Restate is Restate's server with a JavaScript handler. modules is the absolute path of the node_modules that has both.
func Restate(modules string) Peer {
	return Peer{Name: "restate", Start: func(ctx context.Context, dir string) (*Running, error) {
		addrs, err := launcher.FreeAddrs(ctx, 4)
		if err != nil {
			return nil, err
		}
		admin, ingress, fabric, service := addrs[0], addrs[1], addrs[2], addrs[3]
		if err := os.WriteFile(filepath.Join(dir, "restate.toml"), fmt.Appendf(nil, restateConfig, admin, ingress, fabric), 0o600); err != nil {
			return nil, err
		}
		server := Command(ctx, RestateServer(modules), "--no-logo", "-c", "restate.toml")
		handler := Command(ctx, "node", "-e", restateHandler, service)
		server.Dir, handler.Env = dir, append(os.Environ(), "NODE_PATH="+modules, "RESTATE_LOGGING=ERROR")
		if err := server.Start(); err != nil {
			return nil, err
		}
		if err := handler.Start(); err != nil {
			Kill(server)
			return nil, err
		}
		client := &http.Client{Timeout: mailWithin, Transport: &http.Transport{MaxIdleConnsPerHost: senders}}
		r := &Running{
			Send: func(ctx context.Context, seat, id string) error {
				return post(ctx, client, ingress+"/seat/"+seat+"/turn", id, `{"text":"hello"}`)
			},
			Stop: func() { client.CloseIdleConnections(); Kill(server); Kill(handler) },
		}
		err = Deploy(ctx, client, admin, service)
		if err == nil {
			starting, cancel := context.WithTimeout(ctx, peerUpWithin)
			defer cancel()
			err = poll.For(starting, peerUpWithin, lookEvery, func() error { return r.Send(starting, Seat(0), "ready") })
		}
		if err != nil {
			r.Stop()
			return nil, fmt.Errorf("it did not start: %w", err)
		}
		return r, nil
	}}
}

// Deploy tells Restate's server where the handler is, as soon as both listen.
func Deploy(ctx context.Context, client *http.Client, admin, service string) error {
	ctx, cancel := context.WithTimeout(ctx, peerUpWithin)
	defer cancel()
	return poll.For(ctx, peerUpWithin, lookEvery, func() error {
		return post(ctx, client, admin+"/deployments", "deploy", `{"uri":"http://`+service+`"}`)
	})
}

// RestateServer is the path of Restate's server in node_modules.
func RestateServer(modules string) string {
	platform := "restate-server-" + runtime.GOOS + "-" + strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
	return filepath.Join(modules, "@restatedev", platform, "bin", "restate-server")
}

func post(ctx context.Context, client *http.Client, url, key, body string) error {
	_, err := roundTrip(ctx, client, "http://"+url, "", key, body)
	return err
}

// roundTrip posts JSON with an idempotency key and, unless it is "", a token.
func roundTrip(ctx context.Context, client *http.Client, url, token, key, body string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {key}}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s: %s", resp.Status, text)
	}
	return text, err
}
