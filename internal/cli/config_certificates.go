package cli

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/plain"
	"github.com/seat-tenure/tenure/process/config"
)

// expiringCertificates warns of the certificates that a node would have an alarm for. It passes over files that cannot
// be read, which process.CheckFiles has refused.
func expiringCertificates(cfg config.Config, now time.Time) (warnings string) {
	var set certs.Set
	add := func(key, certFile, keyFile string) certs.Chain {
		pair, err := tls.LoadX509KeyPair(certFile, keyFile)
		if err != nil {
			return func() []*x509.Certificate { return nil }
		}

		chain := certs.ChainOf(func() *tls.Certificate { return &pair })
		set.Add(key, certFile, chain)

		return chain
	}

	own := add(certs.StreamCert, cfg.Stream.TLS.Cert, cfg.Stream.TLS.Key)
	_ = set.AddAuthorities(cfg.Stream.TLS.CA, own)
	if slices.Contains(cfg.Node.Roles, "api") {
		add(certs.APICert, cfg.API.TLS.Cert, cfg.API.TLS.Key)
	}
	if cfg.Hooks.Listen != "" {
		add(certs.HooksCert, cfg.Hooks.TLS.Cert, cfg.Hooks.TLS.Key)
	}

	for _, e := range certs.Due(set.List(), now) {
		warnings += fmt.Sprintf("warning: %s: %s %s; %s\n", e.Key, plain.Text(e.File), e.Text(now), e.Advice())
	}

	return warnings
}
