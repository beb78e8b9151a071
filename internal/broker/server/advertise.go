package server

import (
	"crypto/x509"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	natsserver "github.com/nats-io/nats-server/v2/server"
)

// advertise has a server name itself as its own route does, which is the one with its port that its certificate covers.
// Servers tell each other and their clients of a server that has started. By default they name its IP address, and
// whoever dials that meets a certificate for a host name, fails, and dials again without a pause.
func advertise(opts *natsserver.Options, cert *x509.Certificate) {
	own := slices.DeleteFunc(slices.Clone(opts.Routes), func(route *url.URL) bool {
		return route.Port() != strconv.Itoa(opts.Cluster.Port) || cert.VerifyHostname(route.Hostname()) != nil
	})
	if len(own) > 1 { // servers share the certificate, as the pods of a StatefulSet do, whose hosts begin with their names
		own = slices.DeleteFunc(own, func(route *url.URL) bool { return !strings.HasPrefix(route.Hostname()+".", opts.ServerName+".") })
	}
	if len(own) != 1 {
		return
	}

	opts.Cluster.Advertise = own[0].Host
	everywhere := opts.Host == "" || net.ParseIP(opts.Host).IsUnspecified()
	if everywhere && opts.Port > 0 {
		opts.ClientAdvertise = net.JoinHostPort(own[0].Hostname(), strconv.Itoa(opts.Port))
	}
}
