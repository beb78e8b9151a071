package setup

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"time"
)

const validYears = 5

// keyPair is a certificate and its key, in PEM.
type keyPair struct{ cert, key []byte }

func newAuthority(now time.Time) (keyPair, error) {
	return sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "Tenure fleet " + rand.Text()[:8]}, // a client may trust several fleets
		IsCA:    true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}, nil, now)
}

// issue returns a server's certificate. Servers are also each other's clients.
func issue(authority keyPair, s Server, now time.Time) (keyPair, error) {
	parent, err := tls.X509KeyPair(authority.cert, authority.key)
	if err != nil {
		return keyPair{}, fmt.Errorf("%s and %s: %w", caFile, caKeyFile, err)
	}
	if now.After(parent.Leaf.NotAfter) {
		return keyPair{}, fmt.Errorf("%s expired on %s; the fleet needs a new authority", caFile, parent.Leaf.NotAfter.Format(time.DateOnly))
	}
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: s.ID}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if s.ip() != nil {
		cert.IPAddresses = []net.IP{s.ip()}
	}
	if net.ParseIP(s.Host) == nil {
		cert.DNSNames = []string{s.Host}
	}
	return sign(cert, &parent, now)
}

// sign makes a key and a certificate for it, self-signed if parent is nil.
func sign(cert *x509.Certificate, parent *tls.Certificate, now time.Time) (keyPair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return keyPair{}, err
	}
	if parent == nil {
		parent = &tls.Certificate{Leaf: cert, PrivateKey: key}
	}
	cert.NotBefore = now.Add(-time.Hour) // a server's clock may be behind
	cert.NotAfter, cert.BasicConstraintsValid = now.AddDate(validYears, 0, 0), true
	certDER, err := x509.CreateCertificate(rand.Reader, cert, parent.Leaf, key.Public(), parent.PrivateKey)
	if err != nil {
		return keyPair{}, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	return keyPair{
		cert: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}),
		key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
	}, err
}
