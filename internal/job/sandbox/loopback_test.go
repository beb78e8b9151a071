package sandbox_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// serveAndAsk starts a server, and asks it and the listed port with each client.
const serveAndAsk = `
import http.server, subprocess, sys, threading, urllib.request

class Own(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"own")

server = http.server.HTTPServer(("127.0.0.1", 0), Own)
threading.Thread(target=server.serve_forever, daemon=True).start()
for host in "localhost", "127.0.0.1":
    for port in server.server_port, sys.argv[1]:
        url = f"http://{host}:{port}/"
        print(urllib.request.urlopen(url).read().decode(), subprocess.check_output(["curl", "-s", url], text=True))
`

func TestSandboxReachesItsOwnServerAndListedPorts(t *testing.T) {
	for _, program := range []string{"/usr/bin/python3", "/usr/bin/curl"} {
		if _, err := os.Stat(program); err != nil {
			t.Skip(err)
		}
	}
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}

	listed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "listed") }))
	defer listed.Close()
	port := fmt.Sprint(listed.Listener.Addr().(*net.TCPAddr).Port)
	n := startNode(t, t.TempDir(), true)

	run := func(hosts ...string) sandbox.Status {
		ref := shell("")
		ref.Spec.Command = []string{"/usr/bin/python3", "-c", serveAndAsk, port}
		ref.Spec.Confine = true
		ref.Spec.Network = &events.NetworkSpec{Hosts: hosts}
		start(t, n, ref, sandbox.Input{})

		return pollUntil(t, n, ref, ended)
	}

	if s := run("localhost:" + port); s.Stdout != strings.Repeat("own own\nlisted listed\n", 2) {
		t.Errorf("got %+v", s)
	}
	if s := run("localhost:"+port, "[::1]:"+port); s.ExitCode == 0 || !logHas("bypass the proxy with NO_PROXY")(s) {
		t.Errorf("with an entry that has no listener: %+v", s)
	}
}
