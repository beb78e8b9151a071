package company

import (
	"net/url"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const serviceURLFix = `write {url: "wss://agents.example/support"}`

// serviceFix has the fixes for keys that people expect in a service.
var serviceFix = otherSpellings(map[string]string{
	"timeout": "move it out of service, into runner", "keepalive": "move it out of service, into runner",
	"opening": "move it out of service, into runner",
	"token":   `write headers: {Authorization: "Bearer ${secret:NAME}"}`,
})

// readService reads how to reach an agent that the team deploys itself. n is the value of the key service in runner.
func (r *RunnerSpec) readService(n strictyaml.Place, runner strictyaml.Map, timeout time.Duration) {
	r.kind = runners.Service
	if isScalar(n) {
		n.Refuse("is not a map", serviceURLFix)
		return
	}
	fields, ok := n.FieldsOr(serviceFix, "url", "headers")
	if !ok {
		return
	}

	spec := runners.ServiceSpec{Timeout: timeout, KeepAlive: readKeepAlive(runner, runners.Service)}
	if address, ok := fields.Require("url", serviceURLFix); ok {
		spec.URL = readServiceURL(address)
	}
	if headers, has := fields.Get("headers"); has {
		spec.Headers = readHeaders(headers, "in the role's secrets")
		refuseHandshakeHeaders(headers)
	}

	r.settings = spec
}

func readServiceURL(n strictyaml.Place) string {
	text, ok := n.Text()
	if !ok {
		return ""
	}

	text = strings.TrimSpace(text)
	u, err := url.Parse(text)
	switch {
	case len(secretsIn(text)) > 0, err == nil && hasCredential(u):
		n.Refuse("has a secret, and addresses show in logs", "write the secret into headers")
	case err != nil || u.Hostname() == "" || len(text) > maxURL:
		n.Refuse("is not the address of a WebSocket", "write one such as wss://agents.example/support")
	case u.Scheme != "ws" && u.Scheme != "wss":
		n.Refuse("does not begin with wss:// or ws://", "write wss:// in place of https://, or ws:// in place of http://")
	case unencrypted(text):
		n.Warn("the token and customers' messages would travel unencrypted", "write wss://, unless the network itself encrypts")
	}

	return text
}

func refuseHandshakeHeaders(headers strictyaml.Place) {
	for name, n := range headers.Children() {
		name = strings.ToLower(name)
		if name == "connection" || name == "upgrade" || strings.HasPrefix(name, "sec-websocket-") {
			n.Refuse("belongs to the WebSocket handshake", "remove it")
		}
	}
}

// checkServiceSecrets refuses a header that names a secret which the role does not have.
func (r *Role) checkServiceSecrets(fields strictyaml.Map) {
	runner, has := fields.Get("runner")
	if !has {
		return
	}

	for _, headers := range placesAt(runner, "service", "headers") {
		headers.EachText(func(header strictyaml.Place, text string) { checkSecrets(header, text, r.Secrets) })
	}
}
