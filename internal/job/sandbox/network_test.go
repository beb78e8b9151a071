package sandbox_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestSandboxKeepsItsNetworkWithoutItsNode(t *testing.T) {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	var ports [2]int
	var listed net.Listener
	for i := range ports { // the first is not listed
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		listed, ports[i] = l, l.Addr().(*net.TCPAddr).Port
	}
	ref := shell(fmt.Sprintf(`exec 5</dev/tcp/127.0.0.1/%[2]d; head -1 <&5
(: </dev/tcp/127.0.0.1/%[1]d) 2>/dev/null || echo closed
exec 5<>/dev/tcp/127.0.0.1/${HTTPS_PROXY##*:}; printf 'CONNECT localhost:%[1]d HTTP/1.0\r\n\r\n' >&5; head -1 <&5
printf last >&2`, ports[0], ports[1]))
	ref.Spec.Command[0], ref.Spec.Confine = "bash", true
	ref.Spec.Network = &events.NetworkSpec{Hosts: []string{fmt.Sprint("localhost:", ports[1])}}
	dir := t.TempDir()
	first := startNode(t, dir, true)
	start(t, first, ref, sandbox.Input{})
	first.exit()
	go func() {
		if conn, err := listed.Accept(); err == nil {
			io.WriteString(conn, "hello\n")
			conn.Close()
		}
	}()
	s := pollUntil(t, startNode(t, dir, true), ref, ended)
	if s.Stdout != "hello\nclosed\nHTTP/1.0 403 Forbidden\r\n" || !strings.Contains(s.Stderr, fmt.Sprint("last\ntenure: refused a connection to localhost:", ports[0])) {
		t.Errorf("got %+v", s)
	}
}

func TestCheckRefusesANodeWithoutNetworkNamespaces(t *testing.T) {
	dir, spec := t.TempDir(), shell("").Spec
	os.WriteFile(dir+"/bwrap", []byte("#!/bin/sh\ncase $* in *--unshare-net*) exit 1;; esac\n"), 0o700)
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	spec.Confine, spec.Network = true, &events.NetworkSpec{}
	if err := sandbox.Check(t.Context(), spec, secrets, isolationIn("")("dev", spec)); err == nil || !strings.Contains(err.Error(), "cannot make a network namespace") {
		t.Errorf("got %v", err)
	}
}
