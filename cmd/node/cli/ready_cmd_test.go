package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestReadyURL(t *testing.T) {
	for listen, want := range map[string]string{
		"127.0.0.1:8420": "http://127.0.0.1:8420/ready",
		"10.0.0.1:9000":  "http://10.0.0.1:9000/ready",
		"[fd00::1]:8420": "http://[fd00::1]:8420/ready",
		"0.0.0.0:8420":   "http://127.0.0.1:8420/ready",
		"[::]:8420":      "http://127.0.0.1:8420/ready",
		":8420":          "http://127.0.0.1:8420/ready",
	} {
		cfg := nodeconfig.Default()
		cfg.API.Listen = listen
		if got, err := readyURL(cfg); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", listen, got, err, want)
		}
	}
}

func TestReadyCommand(t *testing.T) {
	const ready = `{"ready":true}`
	for _, tt := range []struct {
		name   string
		status int // 0 for a server that never answers
		body   string
		tls    bool
		args   []string
		code   int
		want   string
	}{
		{name: "ready", status: 200, body: ready, want: "ready\n"},
		{name: "as JSON", status: 200, body: ready, args: []string{"-o", "json"}, want: `"ready": true`},
		{name: "with a certificate", status: 200, body: ready, tls: true, want: "ready\n"},
		{name: "starting", status: 503, body: `{"ready":false,"reasons":["it opens the log"]}`, code: exitcode.Failed, want: "not ready: it opens the log"},
		{name: "another program", status: 200, body: "<html>", code: exitcode.Failed, want: "did not say that a node is ready"},
		{name: "a long answer", status: 200, body: strings.Repeat(" ", maxReadiness) + ready, code: exitcode.Failed, want: "did not say"},
		{name: "frozen", args: []string{"--timeout", "10ms"}, code: exitcode.Failed, want: "no node answers"},
		{name: "without an API", status: 200, body: ready, args: []string{"--node-roles", "data"}, code: exitcode.BadConfig, want: "without the role api"},
		{name: "another node", status: 200, body: ready, args: []string{"--addr", "127.0.0.1:1"}, code: exitcode.Usage, want: "the node of the node file"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if tt.status == 0 {
					<-r.Context().Done()
					return
				}
				w.WriteHeader(tt.status)
				_, _ = io.WriteString(w, tt.body)
			}))
			defer server.Close()
			args := append([]string{"ready", "--api-listen", server.Listener.Addr().String()}, tt.args...)
			if tt.tls {
				server.StartTLS()
				args = append(args, "--api-tls-cert", "node.pem", "--api-tls-key", "node.key")
			} else {
				server.Start()
			}
			var out bytes.Buffer
			if code := Run(t.Context(), args, nil, &out, &out); code != tt.code || !strings.Contains(out.String(), tt.want) {
				t.Errorf("got %d %q, want %d and %q", code, &out, tt.code, tt.want)
			}
		})
	}
}
