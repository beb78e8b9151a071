// Package certs says when the certificates that a node uses expire, and what to do about it.
package certs

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

// The keys of the node file that name certificates.
const (
	StreamCA   = "stream.tls.ca"
	StreamCert = "stream.tls.cert"
	APICert    = "api.tls.cert"
	HooksCert  = "hooks.tls.cert"
)

// Keys lists them. A file under several keys goes by the first.
var Keys = []string{StreamCA, StreamCert, APICert, HooksCert}

// notice is how long before an expiry people are warned.
const notice = 30 * 24 * time.Hour

// An Expiry is the end of the certificate that a node uses for one key.
type Expiry struct {
	Key, File string
	At        time.Time
	// NeedsRestart says that the file has been renewed, and that the node still uses what it read at its start.
	NeedsRestart bool
}

// Text gives the date, as in "expires on 2031-05-04 09:30 UTC".
func (e Expiry) Text(now time.Time) string {
	date := e.At.UTC().Format("2006-01-02 15:04 MST")
	if now.After(e.At) {
		return "expired on " + date
	}

	return "expires on " + date
}

// Advice says what to do.
func (e Expiry) Advice() string {
	const renew = "renew it with `tenure init DIR --renew` or at its issuer"

	switch {
	case e.NeedsRestart:
		return "the file is renewed already, so restart this node"
	case e.Key == StreamCA:
		return renew + ", then copy it to the node and restart that"
	}

	return renew + ", then copy it to the node"
}

// Due returns the expiries of which people are warned. It leaves out a file that an earlier key already warns of.
func Due(all []Expiry, now time.Time) (due []Expiry) {
	for _, e := range all {
		warned := slices.ContainsFunc(due, func(other Expiry) bool { return other.File == e.File })
		if !warned && e.At.Sub(now) <= notice {
			due = append(due, e)
		}
	}

	return due
}

func byExpiry(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }

// trustedUntil returns when the last of the authorities that vouch for a chain expires. So neither a predecessor nor an
// unrelated member of a bundle counts. If none vouches for it, only the last expiry of all is certain to matter.
func trustedUntil(authorities, chain []*x509.Certificate) time.Time {
	vouching := slices.DeleteFunc(slices.Clone(authorities), func(a *x509.Certificate) bool { return !vouches(a, chain) })
	if len(vouching) == 0 {
		vouching = authorities
	}

	return slices.MaxFunc(vouching, byExpiry).NotAfter
}

// vouches ignores the dates, unlike Verify: an authority that has expired must still be found.
func vouches(authority *x509.Certificate, chain []*x509.Certificate) bool {
	return slices.ContainsFunc(chain, func(c *x509.Certificate) bool {
		return c.Equal(authority) || (bytes.Equal(c.RawIssuer, authority.RawSubject) && c.CheckSignatureFrom(authority) == nil)
	})
}
