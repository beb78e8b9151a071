package cli

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// certificateWarnings warns of the certificates that a node would have an alarm for, or that miss its address. It passes over files that cannot
// be read, which node.CheckFiles has refused.
func certificateWarnings(cfg nodeconfig.Config, now time.Time) (warnings string) {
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
		warnings += fmt.Sprintf("warning: %s: %s %s; %s\n", e.Key, display.Text(e.File), e.Text(now), e.Advice())
	}

	return warnings + uncoveredRoutes(cfg.Stream, own())
}

// uncoveredRoutes warns of a server whose certificate is for none of its routes, as after a move. It still joins, since it
// dials the others itself.
func uncoveredRoutes(s nodeconfig.StreamSection, chain []*x509.Certificate) string {
	covered := func(route string) bool {
		u, err := url.Parse("//" + route[strings.LastIndexAny(route, "@/")+1:])
		return err != nil || chain[0].VerifyHostname(u.Hostname()) == nil
	}
	if len(chain) == 0 || len(s.Cluster.Routes) == 0 || slices.ContainsFunc(s.Cluster.Routes, covered) {
		return ""
	}

	return fmt.Sprintf("warning: stream.tls.cert: %s is for no host in stream.cluster.routes, so others cannot connect to this server; "+
		"copy the certificate that `tenure init DIR --renew --node ID=HOST` wrote\n", display.Text(s.TLS.Cert))
}
