package setup

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	authorityYears = 5
	// nodeValidity is the longest that Apple's systems accept, even from an authority that the user has installed.
	// A certificate's last second counts.
	nodeValidity = 825*24*time.Hour - time.Second
	// clockSkew is how far a server's clock may be behind.
	clockSkew = time.Hour
)

// keyPair is a certificate and its key, in PEM. An authority's certificate may stand among the operator's own.
type keyPair struct{ cert, key []byte }

func newAuthority(now time.Time) (keyPair, error) {
	return newKeyPair(&x509.Certificate{
		Subject: pkix.Name{CommonName: "Tenure fleet " + rand.Text()[:8]}, // a client may trust several fleets
		IsCA:    true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}, nil, now)
}

// signer returns the authority's key, with the certificate that belongs to it.
func (authority keyPair) signer() (*tls.Certificate, error) {
	for _, block := range certificateBlock.FindAll(authority.cert, -1) {
		if pair, err := tls.X509KeyPair(block, authority.key); err == nil {
			return &pair, nil
		}
	}

	return nil, exitcode.Usagef("%s is not the key of a certificate in %s; restore both from your copy of the directory", caKeyFile, caFile)
}

// issue returns a new node's certificate and key. Servers are also each other's clients.
func issue(authority keyPair, s Server, now time.Time) (keyPair, error) {
	signer, err := authority.signer()
	if err != nil {
		return keyPair{}, err
	}
	if now.After(signer.Leaf.NotAfter) {
		return keyPair{}, exitcode.Usagef("%s expired on %s; extend it first, with `tenure init DIR --renew`", caFile, signer.Leaf.NotAfter.Format(time.DateOnly))
	}

	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: s.ID}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	setHost(cert, s)

	return newKeyPair(cert, signer, now)
}

// setHost makes a certificate valid for the node's host, and for no other.
func setHost(cert *x509.Certificate, s Server) {
	cert.IPAddresses, cert.DNSNames = nil, nil
	if s.ip() != nil {
		cert.IPAddresses = []net.IP{s.ip()}
	}
	if net.ParseIP(s.Host) == nil {
		cert.DNSNames = []string{s.Host}
	}
}

// newKeyPair makes a key and a certificate for it, self-signed if signer is nil.
func newKeyPair(cert *x509.Certificate, signer *tls.Certificate, now time.Time) (keyPair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return keyPair{}, err
	}
	if signer == nil {
		signer = &tls.Certificate{Leaf: cert, PrivateKey: key}
	}

	cert.PublicKey = key.Public()
	cert.BasicConstraintsValid = true
	cert.NotBefore = now.Add(-clockSkew)
	certPEM, err := sign(*cert, signer, now)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(key)

	return keyPair{certPEM, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})}, cmp.Or(err, keyErr)
}

// sign returns a certificate in PEM that is valid from now on. If cert was signed before, its key and names stay, so
// either can stand in for the other. An authority also keeps its first day.
func sign(cert x509.Certificate, signer *tls.Certificate, now time.Time) ([]byte, error) {
	cert.SerialNumber = nil // browsers refuse two certificates with one number
	if !cert.IsCA {
		cert.NotBefore = now.Add(-clockSkew)
		cert.NotAfter = cert.NotBefore.Add(nodeValidity)
	} else if end := now.AddDate(authorityYears, 0, 0); end.After(cert.NotAfter) {
		cert.NotAfter = end
	}
	der, err := x509.CreateCertificate(rand.Reader, &cert, signer.Leaf, cert.PublicKey, signer.PrivateKey)

	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}

var certificateBlock = lazy.Regexp(`(?s)-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----(\r?\n)?`)

// firstCertificate returns nil if the text has none that can be read.
func firstCertificate(text []byte) *x509.Certificate {
	block, _ := pem.Decode(certificateBlock.Find(text))
	if block == nil {
		return nil
	}
	cert, _ := x509.ParseCertificate(block.Bytes) // nil after an error

	return cert
}

// withRenewed puts a certificate in the place of those in a PEM file that have the same key, and keeps all else.
func withRenewed(text, renewed []byte) []byte {
	key := firstCertificate(renewed).RawSubjectPublicKeyInfo

	return certificateBlock.ReplaceAllFunc(text, func(block []byte) []byte {
		if old := firstCertificate(block); old != nil && bytes.Equal(old.RawSubjectPublicKeyInfo, key) {
			return renewed
		}
		return block
	})
}
