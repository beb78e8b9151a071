package nodeconfig

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// stream checks the log that this node uses, and that nothing is set that its
// type does not read: what has no effect was meant to have one.
func (k *check) stream() {
	s := k.c.Stream
	k.oneOf("stream.type", s.Type, StreamEmbedded, StreamExternal)
	k.token("stream.prefix", s.Prefix, "crewlet")
	if s.Replicas != 1 && s.Replicas != 3 && s.Replicas != 5 {
		k.refuse("stream.replicas", fmt.Sprintf("%d copies: only an odd number outvotes a lost one", s.Replicas), "write 1, 3 or 5")
	}
	if s.Cluster.Leaders != "" { // a ClusterSection that a program has filled in may lack it
		k.oneOf("stream.cluster.leaders", s.Cluster.Leaders, "gather", "elected")
	}
	switch s.Type {
	case StreamEmbedded:
		if s.Listen != "" {
			k.listen("stream.listen", s.Listen)
		}
		k.unused("stream.urls", len(s.URLs) > 0, "an external stream")
		k.unused("stream.credentials", s.Credentials != "", "an external stream")
		if s.Replicas > 1 && !k.c.Clustered() {
			k.refuse("stream.replicas", fmt.Sprintf("%d copies on one embedded server", s.Replicas), "write 1, or stream.cluster with 3 or 5 routes", "stream.type", "stream.cluster.routes")
		}
	case StreamExternal:
		k.unused("stream.accept_damage", s.AcceptDamage != "", "an embedded stream")
		k.unused("stream.listen", s.Listen != "", "an embedded stream")
		k.unused("stream.cluster.name", s.Cluster.Name != "", "an embedded stream")
		k.unused("stream.cluster.listen", s.Cluster.Listen != "", "an embedded stream")
		k.unused("stream.cluster.routes", len(s.Cluster.Routes) > 0, "an embedded stream")
		k.unused("stream.cluster.next_secret", s.Cluster.NextSecret != "", "an embedded stream")
		k.unused("stream.cluster.old_secret", s.Cluster.OldSecret != "", "an embedded stream")
		k.unused("stream.cluster.leaders", s.Cluster.Leaders == "elected", "an embedded stream")
		k.urls()
	}
}

func (k *check) unused(path string, set bool, of string) {
	if set {
		k.refuse(path, "belongs to "+of+", and stream.type is "+k.c.Stream.Type, "remove it, or change stream.type", "stream.type")
	}
}

func (k *check) urls() {
	if len(k.c.Stream.URLs) == 0 {
		k.refuse("stream.urls", "is missing beside stream.type: external", "write [nats://host:4222]", "stream.type")
	}
	for _, raw := range k.c.Stream.URLs {
		u, err := url.Parse(raw)
		if err != nil || u.Hostname() == "" || !slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme) {
			k.refuse("stream.urls", strictyaml.Quote(redact(raw))+" is not the URL of a server", "write one such as nats://host:4222")
		}
	}
}

// cluster checks an embedded server that is one of several.
func (k *check) cluster() {
	cl := k.c.Stream.Cluster
	const rests = "stream.type"
	if cl.Name == "" || strings.ContainsAny(cl.Name, " \t\r\n") {
		k.refuse("stream.cluster.name", strictyaml.Quote(cl.Name)+" is not a name for a cluster", "write one word, the same on every node", rests)
	}
	if cl.Listen == "" {
		k.refuse("stream.cluster.listen", "is missing", "write host:port for the other servers, such as 0.0.0.0:6222", rests)
	} else {
		k.listen("stream.cluster.listen", cl.Listen)
	}
	// The server's name is its raft identity and comes from the node id: two
	// servers that both left it out would be one voter to the cluster.
	if k.c.Node.ID == Default().Node.ID && k.sources["node.id"].kind == fromDefault {
		k.refuse("node.id", "is left out in a cluster, whose servers must have names of their own", "write node.id, another one on each node", rests)
	}
	const routes = "stream.cluster.routes"
	if n := len(cl.Routes); n < 3 || n > 5 { // a fleet has four on its way from three to five
		k.refuse(routes, fmt.Sprintf("names %d servers, and a cluster has 3 or 5", n), "name every server, this one too; further nodes connect as clients (stream.type: external)", rests)
	} else if k.c.Stream.Replicas > n {
		k.refuse("stream.replicas", fmt.Sprintf("%d copies on %d servers", k.c.Stream.Replicas, n), "write 3", routes, rests)
	}
	for i, route := range cl.Routes {
		if !validRoute(route) {
			k.refuse(routes, strictyaml.Quote(redact(route))+" is not a route", "write one such as nats-route://node:SECRET@10.0.0.1:6222", rests)
		}
		if slices.Contains(cl.Routes[:i], route) {
			k.refuse(routes, strictyaml.Quote(redact(route))+" is listed twice", "name each server once", rests)
		}
	}
	k.secret()
	k.secondSecret()
}

func validRoute(route string) bool {
	if strings.Contains(route, "://") {
		u, err := url.Parse(route)
		if err != nil || u.Scheme != "nats-route" && u.Scheme != "nats" && u.Scheme != "tls" {
			return false
		}
		route = u.Host
	}
	host, port, err := SplitListen(route)
	return err == nil && host != "" && port > 0
}

// listener is a port that the node opens, unless value is empty.
type listener struct {
	path, value string
	section     string // that has its key tls
	tls         TLSSection
}

func (c Config) listeners() (all []listener) {
	if slices.Contains(c.Node.Roles, "api") {
		all = append(all, listener{"api.listen", c.API.Listen, "api", c.API.TLS})
	}
	if s := c.Stream; s.Type == StreamEmbedded {
		pair := TLSSection{Cert: s.TLS.Cert, Key: s.TLS.Key}
		all = append(all, listener{"stream.listen", s.Listen, "stream", pair}, listener{"stream.cluster.listen", s.Cluster.Listen, "stream", pair})
	}

	return append(all, listener{"hooks.listen", c.Hooks.Listen, "hooks", c.Hooks.TLS})
}

// ports refuses two listeners on one port.
func (k *check) ports() {
	listeners := k.c.listeners()
	for i, a := range listeners {
		for _, b := range listeners[:i] {
			if samePort(a.value, b.value) {
				k.refuse(a.path, strictyaml.Quote(a.value)+" takes the port of "+b.path, "give each its own port", b.path, "node.roles", "stream.type")
			}
		}
	}
}

func samePort(a, b string) bool {
	hostA, portA, errA := SplitListen(a)
	hostB, portB, errB := SplitListen(b)
	return errA == nil && errB == nil && portA == portB && portA != 0 && (hostA == hostB || everywhere(hostA) || everywhere(hostB))
}

func everywhere(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "" || err == nil && addr.IsUnspecified()
}

// listen checks host:port.
func (k *check) listen(path, value string) {
	if _, _, err := SplitListen(value); err != nil {
		k.refuse(path, strictyaml.Quote(value)+" is not host:port", "write one such as 127.0.0.1:8420")
	}
}

// SplitListen takes host:port apart. The port may be 0, which is a free one, and the
// host empty, which is every address.
func SplitListen(value string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(value)
	if err != nil {
		return "", 0, err
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return "", 0, err
	}
	if strings.ContainsFunc(host, func(r rune) bool { return r <= ' ' || r == '/' || r == '@' }) {
		return "", 0, fmt.Errorf("no host: %q", host)
	}
	return host, int(n), nil
}

func loopbackHost(host string) bool {
	if host == "localhost" {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// hidden is shown in the place of a secret.
const hidden = "xxxxx"

// redact hides what a URL carries as user and password. In a NATS URL a user
// without a password is a token, so both go.
func redact(raw string) string {
	scheme, rest, hasScheme := strings.Cut(raw, "://")
	if !hasScheme {
		scheme, rest = "", raw
	}
	at := strings.LastIndex(rest, "@")
	if at < 0 {
		return raw
	}
	rest = hidden + rest[at:]
	if hasScheme {
		return scheme + "://" + rest
	}
	return rest
}
