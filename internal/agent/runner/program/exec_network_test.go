package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func init() { behaviours["visits"], behaviours["holds"] = visits, holds }

// visits answers each turn with what it could reach of its arguments: a Unix socket, and URLs, which it asks for
// directly and through its proxy. It also reports the node's password, and descriptors that it was not meant to get.
func visits(p player, args []string) {
	var inherited []any
	for _, fd := range []string{"3", "4"} {
		if file, _ := os.Readlink("/proc/self/fd/" + fd); strings.HasPrefix(file, "socket:") || strings.HasSuffix(file, ".test") {
			inherited = append(inherited, file)
		}
	}
	for line, ok := p.line(); ok; line, ok = p.line() {
		got := slices.Clone(inherited)
		if first, _ := os.ReadFile("/proc/1/environ"); strings.Contains(fmt.Sprint(os.Environ(), string(first)), "hunter2") {
			got = append(got, "password")
		}
		_, err := net.Dial("unix", args[0])
		got = append(got, err == nil)
		proxy, _ := url.Parse(os.Getenv("http_proxy"))
		for _, target := range args[1:] {
			got = append(got, statusOf(target, nil), statusOf(target, proxy))
		}
		var l struct{ Run string }
		json.Unmarshal([]byte(line), &l)
		say(map[string]any{"type": "done", "run": l.Run, "reply": got})
	}
}

func statusOf(target string, proxy *url.URL) int {
	answer, err := (&http.Client{Transport: &http.Transport{Proxy: http.ProxyURL(proxy), DisableKeepAlives: true}}).Get(target)
	if err != nil {
		return 0
	}
	answer.Body.Close()
	return answer.StatusCode
}

// holds keeps a connection to an address open.
func holds(_ player, args []string) {
	if conn, err := net.Dial("tcp", args[0]); err == nil {
		io.Copy(io.Discard, conn)
	}
}

// limited returns e with a network of its own.
func limited(t *testing.T, e program.Exec, hosts ...string) program.Exec {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	e.Isolation = isolated(nodeconfig.Config{})
	e.Folder = subprocess.Folder{Path: t.TempDir()}
	e.Network = &program.Egress{Hosts: hosts}
	return e
}

func TestProgramsReachOnlyTheirNetwork(t *testing.T) {
	t.Setenv("ALL_PROXY", "http://me:hunter2@proxy.invalid")
	t.Setenv("https_proxy", "http://me:hunter2@proxy.invalid")
	listed := httptest.NewServer(http.NotFoundHandler())
	defer listed.Close()
	shop := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the shop was reached") }))
	defer shop.Close()
	socket, err := net.Listen("unix", isolationtest.Dir(t)+"/s")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	socket.(*net.UnixListener).SetUnlinkOnClose(false)
	for _, kind := range []string{"once", "kept", "multiplexed"} {
		t.Run(kind, func(t *testing.T) {
			// Only the first kind meets the socket. Its file stays for longer: a program of another test cannot start if a socket vanishes while it is being hidden.
			defer socket.Close()
			e, log := execOf(t, "visits", socket.Addr().String(), listed.URL, shop.URL)
			e = limited(t, e, listed.Listener.Addr().String())
			var fenced atomic.Bool
			e.Network.Fence = func(seat string, epoch uint64) error {
				if fenced.Load() || seat != "writer" || epoch != 7 {
					return runner.ErrFenced
				}
				return nil
			}
			var r runner.Runner = e
			if kind != "once" {
				k := keptRunner(t, "")
				e.Mark = k.Mark
				k.Exec, k.Multiplex, r = e, kind == "multiplexed", k
			}
			for i, want := range []string{"[false,404,404,0,403]", "[false,404,404,0,403]", "[false,0,502,0,502]"} {
				fenced.Store(i == 2)
				if reply, err := r.Run(t.Context(), runnertest.Request(), &witness{t: t}); err != nil || string(reply.JSON) != want {
					t.Fatalf("turn %d got %s, %v; want %s", i, reply.JSON, err, want)
				}
			}
			if n := strings.Count(log.String(), "network_refused seat=writer epoch=7 host="+shop.Listener.Addr().String()); n != 2 {
				t.Errorf("%d refusals for two turns: %s", n, log)
			}
		})
	}
}

func TestAgentsReachTheirToolsFromTheirNetwork(t *testing.T) {
	agent, req := acpAgent(t, `call submit {"reply":"found"}`)
	agent.Exec = limited(t, agent.Exec)
	if reply, err := agent.Run(t.Context(), req, &witness{t: t}); string(reply.JSON) != `"found"` {
		t.Errorf("got %s, %v", reply.JSON, err)
	}
}

func TestConnectionsCloseWithTheTenure(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	e, _ := execOf(t, "holds", l.Addr().String())
	e = limited(t, e, l.Addr().String())
	ctx, end := context.WithCancelCause(t.Context())
	ran := make(chan error, 1)
	go func() {
		_, err := e.Run(ctx, runnertest.Request(), &witness{t: t})
		l.Close() // if the program has failed
		ran <- err
	}()
	conn, err := l.Accept()
	if end(runner.ErrFenced); err == nil {
		io.Copy(io.Discard, conn)
		conn.Close()
	}
	if ended := <-ran; err != nil || !errors.Is(ended, runner.ErrFenced) {
		t.Errorf("accepted with %v, and ended with %v", err, ended)
	}
}

func TestNetworkIsNeverIgnored(t *testing.T) {
	e, _ := execOf(t, "done")
	e.Network = &program.Egress{}
	_, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t})
	for _, err := range []error{err, e.Check(t.Context())} {
		if err == nil || !strings.Contains(err.Error(), "only a confined program") {
			t.Errorf("without confine: %v", err)
		}
	}
	e.Isolation = isolated(nodeconfig.Config{})
	dir := t.TempDir()
	os.WriteFile(dir+"/bwrap", []byte("#!/bin/sh\ncase $* in *--unshare-net*) exit 1;; esac\n"), 0o700)
	t.Setenv("PATH", dir)
	if err := e.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot make a network namespace") {
		t.Errorf("on a node without namespaces: %v", err)
	}
}
