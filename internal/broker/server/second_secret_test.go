package server_test

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// setSecrets restarts server i with a secret that it uses, and another that it accepts.
func setSecrets(b *natstest.Brokers, i int, used, accepted string) {
	b.Change(i, func(c *server.Config) {
		cluster := *c.Cluster
		cluster.NextSecret, cluster.OldSecret, cluster.Routes = accepted, "", nil
		if accepted == "old" {
			cluster.NextSecret, cluster.OldSecret = "", accepted
		}
		for j := range b.Len() {
			cluster.Routes = append(cluster.Routes, "nats-route://node:"+used+"@"+b.Route(j))
		}
		c.Secret, c.Cluster = used, &cluster
	})
}

// routeAdmits reports whether the server at addr takes a route with these credentials.
func routeAdmits(t *testing.T, addr, user, secret string) bool {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(enough))

	// The unknown operation ends a connection that was admitted.
	if _, err := io.WriteString(conn, `CONNECT {"cluster":"acme","user":"`+user+`","pass":"`+secret+`"}`+"\r\nBYE\r\n"); err != nil {
		t.Fatal(err)
	}
	said, _ := io.ReadAll(conn) // the server may reset the connection
	if !strings.Contains(string(said), "-ERR") {
		t.Fatalf("got %q", said)
	}

	return !strings.Contains(string(said), "Authorization Violation")
}

func clientAdmitted(t *testing.T, url, user, secret string) bool {
	t.Helper()
	nc, err := nats.Connect(url, nats.UserInfo(user, secret))
	if err != nil && !errors.Is(err, nats.ErrAuthorization) {
		t.Fatal(err)
	}
	nc.Close()

	return err == nil
}

// In each step of a rotation, a server admits exactly the secrets that it has, as the user node.
func TestServerAcceptsItsTwoSecrets(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	b.Stop(1)
	b.Stop(2)

	for _, has := range [][2]string{{"old", "new"}, {"new", "old"}, {"new", ""}} {
		setSecrets(b, 0, has[0], has[1])
		for _, user := range []string{"node", "system", "client", "other", ""} {
			for _, secret := range []string{"old", "new", "other", ""} {
				want := user == "node" && secret != "" && (secret == has[0] || secret == has[1])
				if got := routeAdmits(t, b.Route(0), user, secret); got != want {
					t.Errorf("with %q, a route as %s:%s is admitted: %v", has, user, secret, got)
				}

				sender := (user == "" || user == "client") && secret == ""
				if got := clientAdmitted(t, b.Server(0).ClientURL(), user, secret); got != (want || sender) {
					t.Errorf("with %q, a client as %s:%s is admitted: %v", has, user, secret, got)
				}
			}
		}
	}

	b.Change(0, func(c *server.Config) { c.RequireSecret, c.Cluster.NextSecret = true, "next" })
	if clientAdmitted(t, b.Server(0).ClientURL(), "", "") {
		t.Error("a client without a secret is admitted in spite of RequireSecret")
	}
}

// Servers in different steps form one cluster, and anonymous senders keep their narrow rights and their limit.
func TestClusterWorksDuringARotation(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	setSecrets(b, 0, "old", "new")
	setSecrets(b, 1, "new", "old")
	setSecrets(b, 2, "new", "old")

	store := b.Store(0)
	poll.UntilNil(t, enough, 50*time.Millisecond, "the servers know each other", func() error {
		members, err := b.Server(0).Members(t.Context()) // as the system user
		if err == nil && len(members) < 3 {
			return events.ErrUnavailable
		}

		return err
	})
	sendersReachMailOnly(t, b.Server(0).ClientURL(), b.Server(0).NodeURL(), store)

	for range server.MaxSenders + 1 {
		nc, err := nats.Connect(b.Server(0).ClientURL(), nats.NoReconnect(), nats.IgnoreDiscoveredServers())
		if err != nil {
			return
		}
		t.Cleanup(nc.Close)
	}
	t.Error("one sender too many was let in")
}

// An unregistered client is one for which NATS has found no room in its account.
type unregistered struct {
	natsserver.ClientAuthentication
}

func (unregistered) GetOpts() *natsserver.ClientOpts {
	return &natsserver.ClientOpts{Username: "client"}
}
func (unregistered) RegisterUser(*natsserver.User) {}

// NATS would go on with what such a client has sent along, in the nodes' account and without any limit on its rights.
func TestSenderWithoutRoomIsRefused(t *testing.T) {
	t.Parallel()
	if natstest.R1(t).Server(0).AdmitsSender(unregistered{}) {
		t.Error("it was admitted")
	}
}

// A server tells its step, and in step 2 whom the next one would lock out.
func TestServerTellsOfARotation(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	for _, c := range []struct{ used, accepted, want string }{
		{"old", "new", "is at step 1 of rotating the secret"},
		{"new", "old", "is at step 2 of rotating the secret, and still accepts the old one from has-old"},
		{"new", "", ""},
	} {
		setSecrets(b, 0, c.used, c.accepted)
		for _, secret := range []string{c.used, cmp.Or(c.accepted, c.used)} {
			dial(t, b.Server(0).ClientURL(), nats.UserInfo("node", secret), nats.Name("has-"+secret), nats.NoReconnect())
		}

		if got := b.Server(0).Rotation(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// A server that has missed a rotation tries again and again. The notices of those tries leave room for the reason.
func TestRefusedRouteIsLogged(t *testing.T) {
	t.Parallel()
	const tries = 8
	route := natstest.FreePorts(t, 1)[0]
	var log bytes.Buffer
	s, err := server.Start(t.Context(), server.Config{
		Name: "a", StoreDir: t.TempDir(), Prefix: "p", Log: slog.New(slog.NewTextHandler(&log, nil)),
		Cluster: &server.ClusterConfig{Name: "acme", Listen: route, Routes: []string{"nats-route://node:new@" + route}},
	})
	if err != nil {
		t.Fatal(err)
	}

	for range tries {
		routeAdmits(t, route, "node", "old")
	}
	s.Shutdown()
	if got := strings.Count(log.String(), "authentication error"); got != tries {
		t.Errorf("%d of %d refusals are logged:\n%s", got, tries, &log)
	}
}
