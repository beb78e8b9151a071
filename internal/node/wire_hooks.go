package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"

	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// wireHooks receives webhooks, and what comes by the routes of other modules.
func (n *Node) wireHooks(secrets secretReader, posture *posture.Monitor) module {
	if n.Hooks == nil {
		return module{}
	}
	serve := func(ctx context.Context) error {
		return hook.NewReceiver(hook.Deps{
			Self: n.self, Company: n.roster.Current, Secret: secrets, Send: n.shell.Send, Count: n.Metrics.HookRequest, Log: n.Log,
			Proxies:   n.Config.Web.Networks(),
			Routes:    n.modules.routes(),
			Pages:     n.modules.pages(),
			Ready:     func() bool { return len(n.NotReady()) == 0 },
			Withdrawn: func() bool { return posture.State().Withdrawn() },

			SecretsDir: n.Secrets.Dir,
		}).Serve(ctx, n.Hooks)
	}
	return module{loops: []task{serve}, routes: map[string]hookRoute{"hooks": hook.Webhook}}
}

// hooksCertificate reads the certificate of the hooks listener; nil if it has none.
func hooksCertificate(files nodeconfig.TLSSection, reloaded func(error)) (*reload.Value[*tls.Certificate], error) {
	if files.Cert == "" {
		return nil, nil
	}
	pair, err := reload.KeyPair(files.Cert, files.Key, reloaded)
	if err != nil {
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("hooks.tls: %w", err)}
	}
	return pair, nil
}

func (m *machine) listenForHooks(ctx context.Context) error {
	cfg := m.Config.Hooks
	if cfg.Listen == "" {
		return nil
	}
	pair, err := hooksCertificate(cfg.TLS, func(err error) { m.readAgain("hooks.tls", err) })
	if err != nil {
		return err
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", cfg.Listen)
	if err != nil {
		return fmt.Errorf("hooks.listen %s: %w; stop what uses it, or choose another address (--hooks-listen)", cfg.Listen, plainNetError(err))
	}
	m.Hooks, m.closers = l, append(m.closers, func() { _ = l.Close() })
	if pair != nil {
		m.renew = append(m.renew, pair.Again)
		m.certificates.Add(certs.HooksCert, cfg.TLS.Cert, certs.ChainOf(pair.Get))
		m.Hooks = tls.NewListener(l, &tls.Config{
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.Get(), nil },
			MinVersion:     tls.VersionTLS12,
		})
	}
	m.Log.Info("hooks_listening", "addr", l.Addr().String())
	return nil
}
