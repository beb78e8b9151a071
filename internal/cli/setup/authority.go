package setup

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/plain/exit"
)

const (
	validYears = 5
	clockSkew  = time.Hour // a server's clock may be behind
)

// keyPair is a certificate and its key, in PEM. An authority's certificate may stand among the operator's own.
type keyPair struct{ cert, key []byte }

var certificateBlock = regexp.MustCompile(`(?s)-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----(\r?\n)?`)

func newAuthority(now time.Time) (keyPair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return keyPair{}, err
	}

	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Tenure fleet " + rand.Text()[:8]}, // a client may trust several fleets
		IsCA:    true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign, BasicConstraintsValid: true,
		NotBefore: now.Add(-clockSkew), NotAfter: now.AddDate(validYears, 0, 0),
	}
	certPEM, err := sign(cert, key.Public(), tls.Certificate{Leaf: cert, PrivateKey: key})
	keyPEM, keyErr := encodeKey(key)

	return keyPair{certPEM, keyPEM}, cmp.Or(err, keyErr)
}

func (d *directory) readAuthority() (keyPair, error) {
	cert, err := os.ReadFile(d.path(caFile))
	key, keyErr := os.ReadFile(d.path(caKeyFile))

	return keyPair{cert, key}, cmp.Or(err, keyErr)
}

// signer returns the authority's key, with the certificate that belongs to it.
func (authority keyPair) signer() (tls.Certificate, error) {
	for _, block := range certificateBlock.FindAll(authority.cert, -1) {
		if pair, err := tls.X509KeyPair(block, authority.key); err == nil {
			return pair, nil
		}
	}

	return tls.Certificate{}, exit.Usagef("%s is not the key of a certificate in %s; restore both from your copy of the directory", caKeyFile, caFile)
}

// extend signs the authority again. Its key, subject, key id and beginning stay, so the old and the new certificate
// vouch for the same nodes.
func extend(authority keyPair, now time.Time) (tls.Certificate, error) {
	signer, err := authority.signer()
	if err != nil {
		return signer, err
	}
	if signer.Leaf.CheckSignatureFrom(signer.Leaf) != nil {
		return signer, exit.Usagef("another authority has issued the one in %s; get new certificates from there", caFile)
	}

	cert := *signer.Leaf
	cert.SerialNumber = nil // browsers refuse two certificates with one number
	if end := now.AddDate(validYears, 0, 0); end.After(cert.NotAfter) {
		cert.NotAfter = end
	}
	text, err := sign(&cert, cert.PublicKey, signer)
	if err != nil {
		return signer, err
	}
	signer.Leaf = firstCertificate(text)

	return signer, nil
}

// withAuthority replaces the earlier certificates of an authority in a PEM file, and keeps all else.
func withAuthority(text []byte, authority *x509.Certificate) (_ []byte, found bool) {
	text = certificateBlock.ReplaceAllFunc(text, func(block []byte) []byte {
		cert := firstCertificate(block)
		if cert == nil || !bytes.Equal(cert.RawSubjectPublicKeyInfo, authority.RawSubjectPublicKeyInfo) {
			return block
		}
		found = true

		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: authority.Raw})
	})

	return text, found
}

// firstCertificate returns nil if the text has none that can be read.
func firstCertificate(text []byte) *x509.Certificate {
	block, _ := pem.Decode(certificateBlock.Find(text))
	if block == nil {
		return nil
	}
	cert, _ := x509.ParseCertificate(block.Bytes) // nil after an error

	return cert
}

// issue returns a new node's certificate and key.
func issue(authority keyPair, s Server, now time.Time) (keyPair, error) {
	signer, err := authority.signer()
	if err != nil {
		return keyPair{}, err
	}
	if now.After(signer.Leaf.NotAfter) {
		return keyPair{}, exit.Usagef("%s expired on %s; extend it first, with `tenure init DIR --renew`", caFile, signer.Leaf.NotAfter.Format(time.DateOnly))
	}

	key, err := newKey()
	if err != nil {
		return keyPair{}, err
	}
	cert, err := sign(nodeCertificate(s, nil, now), publicKey(keyPair{key: key}), signer)

	return keyPair{cert, key}, err
}

// nodeCertificate describes a certificate for the node's host, and for all names of its old one, which may be nil.
// Servers are also each other's clients.
func nodeCertificate(s Server, old *x509.Certificate, now time.Time) *x509.Certificate {
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: s.ID}, KeyUsage: x509.KeyUsageDigitalSignature, BasicConstraintsValid: true,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		NotBefore:   now.Add(-clockSkew), NotAfter: now.AddDate(validYears, 0, 0),
	}
	if old != nil {
		cert.DNSNames, cert.IPAddresses, cert.URIs, cert.EmailAddresses = old.DNSNames, old.IPAddresses, old.URIs, old.EmailAddresses
		cert.Subject.Locality = []string{s.Host} // tells hostOf which of the names is the present one
	}

	if s.ip() != nil && !slices.ContainsFunc(cert.IPAddresses, s.ip().Equal) {
		cert.IPAddresses = append(cert.IPAddresses, s.ip())
	}
	if net.ParseIP(s.Host) == nil && !slices.Contains(cert.DNSNames, s.Host) {
		cert.DNSNames = append(cert.DNSNames, s.Host)
	}

	return cert
}

func newKey() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return encodeKey(key)
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

func sign(cert *x509.Certificate, public crypto.PublicKey, signer tls.Certificate) ([]byte, error) {
	der, err := x509.CreateCertificate(rand.Reader, cert, signer.Leaf, public, signer.PrivateKey)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}
