package broker

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// Certificates names the PEM files of a connection: what this process shows, and which
// authority it trusts.
type Certificates struct {
	Cert, Key string // "" for none
	CA        string // who signed the others' certificates; "" for the system's authorities
}

// Check says whether the files can be used.
func (c Certificates) Check() error {
	_, err := c.Load(slog.New(slog.DiscardHandler))
	return err
}

// CheckMutual says whether the files can be used by a server of a cluster. It shows its
// certificate to the others as a server and as a client.
func (c Certificates) CheckMutual() error {
	cfg, err := c.Load(slog.New(slog.DiscardHandler))
	if err != nil || cfg.GetCertificate == nil {
		return err
	}
	pair, err := cfg.GetCertificate(nil)
	if err != nil {
		return err
	}
	between := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		if cert, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(cert)
		}
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: cfg.RootCAs, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{usage}}); err != nil {
			return c.refusal(pair, err)
		}
	}
	return nil
}

// refusal explains why a server's pair did not verify.
func (c Certificates) refusal(pair *tls.Certificate, err error) error {
	// The reason x509.Expired also stands for a certificate that is not valid yet.
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	if !ok || invalid.Reason != x509.Expired || time.Now().Before(invalid.Cert.NotBefore) {
		return fmt.Errorf("stream.tls.cert: the other servers of the cluster would refuse %s: %w; have it issued for server and client authentication, by an authority in stream.tls.ca", c.Cert, err)
	}

	file := "stream.tls.ca: " + c.CA
	if slices.ContainsFunc(pair.Certificate, func(der []byte) bool { return bytes.Equal(der, invalid.Cert.Raw) }) {
		file = "stream.tls.cert: " + c.Cert
	}

	return fmt.Errorf("%s expired on %s, so the servers of the cluster would refuse each other; renew it with `tenure init DIR --renew` or at its issuer, then copy the new files to this node",
		file, invalid.Cert.NotAfter.UTC().Format("2006-01-02 15:04 MST"))
}

// Config returns a copy of what was loaded, or reads the files if that is nil.
func (c Certificates) Config(loaded *tls.Config, log *slog.Logger) (*tls.Config, error) {
	if loaded != nil {
		return loaded.Clone(), nil
	}

	return c.Load(log)
}

// Load reads the files. A renewed certificate is taken up by itself; another CA is not.
func (c Certificates) Load(log *slog.Logger) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CA != "" {
		text, err := os.ReadFile(c.CA)
		if err != nil {
			return nil, fmt.Errorf("stream.tls.ca: %w", err)
		}
		cfg.RootCAs = x509.NewCertPool()
		if !cfg.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("stream.tls.ca: %s holds no certificate", c.CA)
		}
		cfg.ClientCAs = cfg.RootCAs
	}
	if c.Cert == "" {
		return cfg, nil
	}
	pair, err := reload.KeyPair(c.Cert, c.Key, func(err error) {
		if err != nil {
			log.Error("broker_certificate_unusable", "err", err, "do", "correct the files; until then the previous certificate is in use")
			return
		}
		log.Info("broker_certificate_renewed", "file", c.Cert)
	})
	if err != nil {
		return nil, fmt.Errorf("stream.tls: %w", err)
	}
	cfg.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.Get(), nil }
	cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair.Get(), nil }
	return cfg, nil
}
