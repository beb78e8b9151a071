package broker_test

import (
	"bufio"
	"crypto/tls"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// shake speaks TLS with whatever certificate it is shown.
func shake(t *testing.T, plain net.Conn) (*tls.Conn, error) {
	t.Helper()
	conn := tls.Client(plain, &tls.Config{InsecureSkipVerify: true})
	return conn, conn.Handshake()
}

func dialPlain(t *testing.T, addr string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// With certificates everything between servers and clients is encrypted, and who has no
// certificate is no server of the cluster, whatever secrets it knows.
func TestEncryptedCluster(t *testing.T) {
	t.Parallel()
	b := natstest.R3Encrypted(t, natstest.Certificates(t, t.TempDir()))
	mustAppend(t, b.Store(0).Stream(events.StreamFleet), write("crewlet.fleet.host.ada", "1", nil))
	if nc, err := nats.Connect(b.Server(0).NodeURL()); err == nil {
		nc.Close()
		t.Error("a client believed a certificate that nobody vouches for")
	}
	conn, err := shake(t, dialPlain(t, b.Route(0)))
	if err == nil { // the server's refusal may come after the client's part is done
		_, err = conn.Read(make([]byte, 1))
	}
	if err == nil || !strings.Contains(err.Error(), "certificate required") {
		t.Errorf("a server without a certificate: %v", err)
	}
}

// A renewed certificate is shown without a restart. The node in the process itself needs none.
func TestRenewedCertificate(t *testing.T) {
	dir := t.TempDir()
	s, err := server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: filepath.Join(t.TempDir(), "jetstream"), Prefix: "crewlet", Listen: "127.0.0.1:0", Certificates: natstest.Certificates(t, dir),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Shutdown)
	inProcess(t, s)
	seen := map[string]bool{}
	for range 2 {
		plain := dialPlain(t, strings.TrimPrefix(s.ClientURL(), "tls://"))
		if _, err := bufio.NewReader(plain).ReadString('\n'); err != nil { // the greeting is in the clear
			t.Fatal(err)
		}
		conn, err := shake(t, plain)
		if err != nil {
			t.Fatal(err)
		}
		seen[conn.ConnectionState().PeerCertificates[0].Subject.CommonName] = true
		natstest.Certificates(t, dir)
	}
	if len(seen) != 2 {
		t.Errorf("got %v, want the renewed one, too", seen)
	}
}
