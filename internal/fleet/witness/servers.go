package witness

import (
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// Servers returns the URLs at which the witness of a cluster's server reaches the others, given those that they have advertised.
//
// Each URL carries the cluster's secret, so its host is that of a route. A server that listens everywhere advertises all of
// its addresses, and from here these may lead over a public network, or to a stranger. Loopback counts if the whole cluster
// is on one machine, and only then.
func Servers(cluster nodeconfig.ClusterSection, advertised []string) (urls []string) {
	var servers []*url.URL
	for _, text := range advertised {
		if server, err := url.Parse(text); err == nil {
			servers = append(servers, server)
		}
	}

	_, secret := cluster.Secret()
	routes, spread := routeHosts(cluster)
	// NATS advertises addresses, and never loopback for a server that listens everywhere. So these hosts can be any server's.
	unnamed := slices.DeleteFunc(slices.Clone(routes), func(host string) bool {
		named := slices.ContainsFunc(servers, func(s *url.URL) bool { return s.Hostname() == host })
		return spread && (named || net.ParseIP(host) != nil)
	})

	for _, server := range servers {
		hosts := unnamed
		switch loopback := !nodeconfig.BeyondLoopback(server.Host); {
		case loopback && spread:
			continue
		case loopback || slices.Contains(routes, server.Hostname()):
			hosts = []string{server.Hostname()}
		}
		for _, host := range hosts {
			at := url.URL{Scheme: server.Scheme, User: url.UserPassword(broker.NodeUser, secret), Host: net.JoinHostPort(host, server.Port())}
			urls = append(urls, at.String())
		}
	}
	slices.Sort(urls)

	return slices.Compact(urls)
}

// Unreachable reports whether the witnesses of a cluster's other servers cannot reach the one with these settings.
func Unreachable(s nodeconfig.StreamSection) bool {
	_, spread := routeHosts(s.Cluster)
	return spread && !nodeconfig.BeyondLoopback(s.Listen)
}

// routeHosts returns the hosts of the routes, and whether any is beyond loopback. If so, it returns only those.
func routeHosts(cluster nodeconfig.ClusterSection) (hosts []string, spread bool) {
	var near []string
	for _, route := range cluster.Routes {
		peer, err := url.Parse("//" + route[strings.LastIndex(route, "@")+1:]) // each has the secret before its address
		switch {
		case err != nil:
			spread = true
		case nodeconfig.BeyondLoopback(net.JoinHostPort(peer.Hostname(), "1")): // a route need not name a port
			spread = true
			hosts = append(hosts, peer.Hostname())
		default:
			near = append(near, peer.Hostname())
		}
	}
	if spread {
		return hosts, true
	}

	return near, false
}
