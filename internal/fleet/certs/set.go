package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// A Chain returns a certificate and its intermediates, as they are now.
type Chain func() []*x509.Certificate

// ChainOf returns the chain of the pair that get returns.
func ChainOf(get func() *tls.Certificate) Chain {
	return func() (chain []*x509.Certificate) {
		for _, der := range get().Certificate {
			if cert, err := x509.ParseCertificate(der); err == nil { // the first one always parses, or the pair was refused
				chain = append(chain, cert)
			}
		}

		return chain
	}
}

// A Set has the certificates that one node uses. Once all are added, it is safe for concurrent use.
type Set struct{ expiries []func() Expiry }

// Add adds a certificate that the node shows to others. Its chain must not be empty, and ends with its first expiry.
func (s *Set) Add(key, file string, chain Chain) {
	s.expiries = append(s.expiries, func() Expiry {
		return Expiry{Key: key, File: filepath.Clean(file), At: slices.MinFunc(chain(), byExpiry).NotAfter}
	})
}

// AddAuthorities adds stream.tls.ca as it is now, since a node reads it only once. The authorities that count are those
// of chain, which is empty while it is not known.
func (s *Set) AddAuthorities(file string, chain Chain) error {
	onDisk, err := reload.New(func() ([]*x509.Certificate, error) { return readAuthorities(file) }, func(error) {}, file)
	if err != nil {
		return fmt.Errorf("%s: %w", StreamCA, err)
	}

	inUse := onDisk.Get()
	s.expiries = append(s.expiries, func() Expiry {
		relying := chain()
		at := trustedUntil(inUse, relying)

		return Expiry{Key: StreamCA, File: filepath.Clean(file), At: at, NeedsRestart: trustedUntil(onDisk.Get(), relying).After(at)}
	})

	return nil
}

// List returns the expiries in the order of Keys. It looks at the files, so an idle listener takes up a renewed pair too.
func (s *Set) List() (all []Expiry) {
	for _, expiry := range s.expiries {
		all = append(all, expiry())
	}
	slices.SortFunc(all, func(a, b Expiry) int { return slices.Index(Keys, a.Key) - slices.Index(Keys, b.Key) })

	return all
}

// readAuthorities skips what x509.CertPool skips.
func readAuthorities(file string) (all []*x509.Certificate, _ error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err == nil && block.Type == "CERTIFICATE" && len(block.Headers) == 0 {
			all = append(all, cert)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s holds no certificate", file)
	}

	return all, nil
}
