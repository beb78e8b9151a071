// Package certstest issues certificates for 127.0.0.1 that expire when a test wants them to.
package certstest

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"testing"
	"time"
)

// A Cert is a certificate with its key. Each can sign others.
type Cert struct {
	*x509.Certificate
	key crypto.Signer
}

// New returns a certificate with a new key, which is self-signed if issuer is nil.
func New(tb testing.TB, name string, issuer *Cert, until time.Time) *Cert {
	tb.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		tb.Fatal(err)
	}

	return sign(tb, name, key, issuer, until)
}

// Extended returns a self-signed certificate with the same name and key.
func (c *Cert) Extended(tb testing.TB, until time.Time) *Cert {
	tb.Helper()

	return sign(tb, c.Subject.CommonName, c.key, nil, until)
}

func sign(tb testing.TB, name string, key crypto.Signer, issuer *Cert, until time.Time) *Cert {
	tb.Helper()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: until.AddDate(-10, 0, 0), NotAfter: until,
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	if issuer == nil {
		issuer = &Cert{template, key}
	}

	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Certificate, key.Public(), issuer.key)
	if err != nil {
		tb.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		tb.Fatal(err)
	}

	return &Cert{cert, key}
}

// Write replaces a file with the key of the first certificate and all the certificates, and returns its path.
func Write(tb testing.TB, path string, all ...*Cert) string {
	tb.Helper()
	key, err := x509.MarshalPKCS8PrivateKey(all[0].key)
	if err != nil {
		tb.Fatal(err)
	}

	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	for _, c := range all {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	if err := os.WriteFile(path+".new", text, 0o600); err != nil {
		tb.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		tb.Fatal(err)
	}

	return path
}
