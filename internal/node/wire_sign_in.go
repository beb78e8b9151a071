package node

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/signin"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// wireSignIn lets people sign in to the console through the provider of api.oidc.
func (n *Node) wireSignIn() module {
	if n.API == nil || n.API.ClientSecret == nil {
		return module{}
	}
	s := &signin.Service{
		Issuer: n.Config.API.OIDC.Issuer, ClientID: n.Config.API.OIDC.ClientID, Secret: n.API.ClientSecret, Transport: n.API.IssuerTransport,
		TrustEmail: n.Config.API.OIDC.TrustEmail, Company: scheduledFleet{n}, Log: n.Log,
		SignOuts: fleetstate.Cell[map[string]uint64]{Broker: n.Store, Name: "sign-outs", Gate: n.gate.Pass},
	}
	return module{api: func(d *graph.Deps) { d.UseSignIn(s) }}
}

// clientSecret reads the secret of api.oidc, nil for none. It is read again as the files of apiFiles are.
func clientSecret(o nodeconfig.OIDCSection, told func(setting string, err error)) (*reload.Value[string], error) {
	if o.ClientSecretFile == "" {
		return nil, nil
	}
	const setting = "api.oidc.client_secret_file"
	read := func() (string, error) {
		text, err := readSecret(o.ClientSecretFile)
		secret := strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
		if err == nil && (len(secret) < signin.MinSecret || strings.ContainsAny(secret, "\r\n\x00")) {
			err = fmt.Errorf("%s: write the client secret alone into the file; it also signs sessions, so it needs at least %d bytes", o.ClientSecretFile, signin.MinSecret)
		}
		return secret, err
	}
	secret, err := reload.New(read, func(err error) { told(setting, err) }, o.ClientSecretFile)
	if err != nil {
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("%s: %w", setting, err)}
	}
	return secret, nil
}
