package node_test

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// loopbackConn is the end of a pipe that a node takes for a connection on loopback.
type loopbackConn struct{ net.Conn }

func (loopbackConn) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.IPv6loopback, Port: 8420} }

func TestANodeAnswersToTheNamesOfItsProxy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const doc = `{company: {name: Shop, url: "https://tenure.shop.example/"}, roles: [{handle: support, runner: {echo: {}}}]}`
		f := seattest.New(t, 15*time.Second)
		node := boot(t, f, "a", []byte(doc), func(g *node.Given) { g.Config.APIHosts = []string{"console.shop.example"} })
		f.Until(func() bool { return node.held() == 1 })
		proxy := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
			here, there := net.Pipe()
			node.API.Listener.(*memoryListener).calls <- loopbackConn{there}
			return here, nil
		}}}
		for address, want := range map[string]int{
			"tenure.shop.example/health": 200, "console.shop.example/health": 200, "rebound.example/health": 403,
			"tenure.shop.example/metrics": 401, "rebound.example/metrics": 403,
		} {
			resp, err := proxy.Get("http://" + address)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			if resp.StatusCode != want {
				t.Errorf("%s: got %d, want %d", address, resp.StatusCode, want)
			}
		}
	})
}
