package witness

import (
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// Servers returns the URLs at which the witness of a cluster's server reaches the others, of those that they have advertised.
// An address on loopback counts only if the whole cluster is on one machine. Otherwise it would lead to some other program
// of this machine, which must not get the cluster's secret.
func Servers(cluster nodeconfig.ClusterSection, advertised []string) (urls []string) {
	_, secret := cluster.Secret()
	spread := slices.ContainsFunc(cluster.Routes, func(route string) bool {
		peer, err := url.Parse("//" + route[strings.LastIndex(route, "@")+1:]) // each has the secret before its address
		return err != nil || nodeconfig.BeyondLoopback(peer.Host)
	})

	for _, text := range advertised {
		server, err := url.Parse(text)
		if err != nil || (spread && !nodeconfig.BeyondLoopback(server.Host)) {
			continue
		}
		server.User = url.UserPassword(broker.NodeUser, secret)
		urls = append(urls, server.String())
	}
	slices.Sort(urls)

	return urls
}
