package node

import (
	"crypto/tls"
	"crypto/x509"
	"sync/atomic"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
)

// loadStreamTLS reads stream.tls once for the server and all connections, so that what is watched is what they use.
func (m *machine) loadStreamTLS() error {
	files := m.Config.Stream.TLS
	loaded, err := broker.Certificates(files).Load(m.Log)
	if err != nil {
		return err
	}
	m.streamTLS = loaded

	relying := func() []*x509.Certificate { return nil }
	if files.Cert != "" {
		relying = certs.ChainOf(func() *tls.Certificate {
			pair, _ := loaded.GetCertificate(nil) // it never fails
			return pair
		})
		m.certificates.Add(certs.StreamCert, files.Cert, relying)
	}
	if files.CA == "" {
		return nil
	}

	// A client depends on the authority of its server, which need not be that of its own certificate.
	if !m.embedded() {
		var server atomic.Value
		server.Store(relying())
		loaded.VerifyConnection = func(s tls.ConnectionState) error {
			server.Store(s.PeerCertificates)
			return nil
		}
		relying = func() []*x509.Certificate { return server.Load().([]*x509.Certificate) }
	}

	return m.certificates.AddAuthorities(files.CA, relying)
}
