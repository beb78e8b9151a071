package email

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const dialTimeout = 20 * time.Second

// Access is how a node reaches the servers of accounts.
type Access struct {
	Secret func(ctx context.Context, name string) (string, error)
	Tokens *TokenCache                                                       // of the accounts with OAuth
	Dial   func(ctx context.Context, network, addr string) (net.Conn, error) // nil for the machine's network
	Roots  *x509.CertPool                                                    // nil for the system's
}

// connect returns a connection that closes when ctx ends. If startTLS is not nil, the caller must upgrade the
// connection with it before anything else. Only connections within this machine stay unencrypted.
func (a Access) connect(ctx context.Context, server company.EmailServer) (_ net.Conn, startTLS *tls.Config, _ error) {
	dial := a.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	conn, err := dial(ctx, "tcp", server.Addr)
	if err != nil {
		return nil, nil, fmt.Errorf("connect to %s: %w", server.Addr, err)
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	host, _, _ := net.SplitHostPort(server.Addr)
	config := &tls.Config{ServerName: host, RootCAs: a.Roots, MinVersion: tls.VersionTLS12}
	switch peer, _ := conn.RemoteAddr().(*net.TCPAddr); {
	case server.TLS:
		return tls.Client(conn, config), nil, nil
	case peer != nil && peer.IP.IsLoopback():
		return conn, nil, nil
	}
	return conn, config, nil
}
