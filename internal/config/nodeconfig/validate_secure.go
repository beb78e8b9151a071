package nodeconfig

import (
	"net/url"
	"slices"
	"strings"
)

// published are the secrets in this project's own examples. Beyond this machine they are
// as good as none.
var published = []string{"change-me", "a-secret-of-yours"}

// Secret is the user and the password in the routes, which the servers ask each other
// for. Empty without one.
func (c ClusterSection) Secret() (user, password string) {
	if len(c.Routes) == 0 {
		return "", ""
	}
	return secretOf(c.Routes[0])
}

func secretOf(route string) (user, password string) {
	if !strings.Contains(route, "://") {
		route = "nats-route://" + route
	}
	u, err := url.Parse(route)
	if err != nil || u.User == nil {
		return "", ""
	}
	password, _ = u.User.Password()
	return u.User.Username(), password
}

func all(routes []string, hold func(string) bool) bool {
	return !slices.ContainsFunc(routes, func(route string) bool { return !hold(route) })
}

// secret refuses a cluster that anyone who reaches it could join: a server of the
// cluster reads and writes everything.
func (k *check) secret() {
	const path = "stream.cluster.routes"
	const fix = "write nats-route://node:SECRET@host:port, with one long secret of your own in all routes of all servers"
	const running = "; if the fleet runs already, stop all its servers first: those with another secret do not connect"
	s := k.c.Stream
	user, password := s.Cluster.Secret()
	same := func(route string) bool {
		u, p := secretOf(route)
		return u == user && p == password
	}
	rests := []string{"stream.type", "stream.listen", "stream.cluster.listen"}
	switch {
	case !all(s.Cluster.Routes, validRoute):
	case !all(s.Cluster.Routes, same):
		k.refuse(path, "differ in user or secret, and all servers must share one", fix, rests...)
	case user != "" && password == "":
		k.refuse(path, "has a user and no secret", fix, rests...)
	case len(s.Cluster.Routes) > 0 && password == "":
		k.refuse(path, "has no secret: any program that reaches the cluster could read, change and delete everything", fix+running, rests...)
	case slices.Contains(published, password) && (BeyondLoopback(s.Cluster.Listen) || BeyondLoopback(s.Listen)):
		k.refuse(path, "has the secret of a published example", fix+running, rests...)
	}
}

// secondSecret checks what a server accepts while the cluster's secret is rotated. The old secret may be a published
// one, since a rotation is the way to be rid of it.
func (k *check) secondSecret() {
	const next, old = "stream.cluster.next_secret", "stream.cluster.old_secret"
	cl := k.c.Stream.Cluster

	path := next
	if cl.NextSecret == "" {
		path = old
	}

	switch {
	case cl.NextSecret == "" && cl.OldSecret == "":
	case cl.NextSecret != "" && cl.OldSecret != "":
		k.refuse(next, "is set beside "+old, "finish one rotation before the next, by removing "+old, old)
	case cl.NextSecret+cl.OldSecret == hidden:
		k.refuse(path, "is what `tenure config print` shows in the place of a secret", "write the secret itself")
	case slices.Contains(published, cl.NextSecret):
		k.refuse(next, "is the secret of a published example", "write a long secret of your own")
	}
}

// BeyondLoopback reports whether other machines may reach a listener. It is false for what is not host:port.
func BeyondLoopback(listen string) bool {
	host, _, err := SplitListen(listen)
	return err == nil && !loopbackHost(host)
}

// encryption refuses a listener over which tokens, secrets or mail would cross a network in clear text.
func (k *check) encryption() {
	for _, l := range k.c.listeners() {
		http := l.section != "stream"
		encrypted := k.c.Plaintext || l.tls != TLSSection{} || (http && len(k.c.Web.Proxies) > 0)
		if encrypted || !BeyondLoopback(l.value) {
			continue
		}

		cert, key := l.section+".tls.cert", l.section+".tls.key"
		fix := "write stream.tls (in a running fleet, stop all servers first)"
		if http {
			fix = "write " + cert + " and " + key + ", or web.proxies if a proxy does TLS"
		}
		k.refuse(l.path, "is "+l.value+" without TLS, so others on the network could read what it carries",
			fix+", or plaintext: true if the network encrypts; or listen on 127.0.0.1", cert, key, "plaintext", "web.proxies", "node.roles", "stream.type")
	}
}

// streamTLS checks that there are certificates where a URL promises encryption.
func (k *check) streamTLS() {
	s := k.c.Stream
	k.keyPair("stream.tls", s.TLS.Cert, s.TLS.Key)
	if s.Type != StreamEmbedded {
		return
	}
	const fix = "write stream.tls.cert, stream.tls.key and stream.tls.ca"
	encrypted := func(route string) bool { return strings.HasPrefix(route, "tls://") }
	switch {
	case s.TLS.Cert == "" && slices.ContainsFunc(s.Cluster.Routes, encrypted):
		k.refuse("stream.cluster.routes", "has tls:// without a certificate: the servers would not encrypt", fix, "stream.type", "stream.tls.cert")
	case s.TLS.Cert == "" && s.TLS.Key == "" && s.TLS.CA != "":
		k.refuse("stream.tls.cert", "is missing beside stream.tls.ca", fix, "stream.type", "stream.tls.ca")
	case s.TLS.Cert != "" && s.TLS.CA == "" && k.c.Clustered():
		k.refuse("stream.tls.ca", "is required in a cluster: its servers check each other's certificates", "write the file of the authority that signed them", "stream.type", "stream.tls.cert")
	}
}

// keyPair refuses a certificate without its key, or the other way round, in the section
// at path.
func (k *check) keyPair(path, cert, key string) {
	if (cert == "") == (key == "") {
		return
	}
	missing, other := path+".key", path+".cert"
	if cert == "" {
		missing, other = other, missing
	}
	k.refuse(missing, "is missing beside "+other, "write both, or neither", other)
}
