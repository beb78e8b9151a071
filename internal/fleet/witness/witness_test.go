package witness_test

import (
	"bufio"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/witness"
)

// each puts a prefix before each of the words.
func each(prefix, words string) (all []string) {
	for word := range strings.FieldsSeq(words) {
		all = append(all, prefix+word)
	}
	return all
}

func cluster(routes string) nodeconfig.ClusterSection {
	return nodeconfig.ClusterSection{Routes: each("nats-route://node:s%2F@", routes)}
}

func TestSecretGoesOnlyToTheHostsOfRoutes(t *testing.T) {
	for name, c := range map[string]struct{ routes, advertised, want string }{
		"servers listen everywhere":   {"10.0.0.1:6222 10.0.0.2:6222", "10.0.0.2:4222 172.17.0.1:4222 203.0.113.2:4222", "10.0.0.2:4222"},
		"routes have names":           {"a.example:6222 b.example:6222/", "10.0.0.2:4222 172.17.0.1:4222", "a.example:4222 b.example:4222"},
		"servers name themselves":     {"a.example:6222 b.example:6222", "a.example:4222 b.example:4223 10.0.0.3:4224", "a.example:4222 b.example:4223"},
		"another network for clients": {"10.0.0.1:6222 10.0.0.2:6222", "192.0.2.2:4222", ""},
		"loopback between machines":   {"127.0.0.1:6222 b.example:6222", "127.0.0.1:39001 [::1]:39002 10.0.0.2:4222", "b.example:4222"},
		"one machine":                 {"localhost:6222 localhost:6223", "127.0.0.1:39001 [::1]:39002", "127.0.0.1:39001 [::1]:39002"},
		"everywhere on one machine":   {"127.0.0.1:6222 127.0.0.1:6223", "203.0.113.2:4223", "127.0.0.1:4223"},
	} {
		got, want := witness.Servers(cluster(c.routes), each("tls://", c.advertised)), each("tls://node:s%2F@", c.want)
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestServerOnLoopbackIsUnreachableBetweenMachines(t *testing.T) {
	for _, c := range []struct {
		routes, listen string
		want           bool
	}{
		{"10.0.0.1:6222", "", true},
		{"10.0.0.1:6222", "127.0.0.1:4222", true},
		{"10.0.0.1:6222", "0.0.0.0:4222", false},
		{"127.0.0.1:6222", "", false},
		{"", "", false},
	} {
		if got := witness.Unreachable(nodeconfig.StreamSection{Listen: c.listen, Cluster: cluster(c.routes)}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestServerThatRefusesTheCredentialsGetsThemOnce(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	var (
		dials   int
		serving sync.WaitGroup
	)
	serving.Go(func() {
		for ; ; dials++ {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = fmt.Fprint(conn, "INFO {\"auth_required\":true}\r\n")
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if lines.Text() == "PING" {
					_, _ = fmt.Fprint(conn, "-ERR 'Authorization Violation'\r\n")
				}
			}
			_ = conn.Close()
		}
	})

	witness.Tell(t.Context(), broker.ConnectConfig{URLs: []string{"nats://node:s@" + listener.Addr().String()}}, "secret")
	_ = listener.Close()
	serving.Wait()
	if dials != 1 {
		t.Errorf("the server was dialled %d times", dials)
	}
}
