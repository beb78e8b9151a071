package server_test

import (
	"crypto/x509"
	"net/url"
	"testing"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/internal/broker/server"
)

func TestServerAdvertisesItsOwnRoute(t *testing.T) {
	for _, c := range []struct{ name, certified, listen, route, client string }{
		{"n", "b.example.org", "0.0.0.0", "b.example.org:8422", "b.example.org:8421"},
		{"n", "b.example.org", "", "b.example.org:8422", "b.example.org:8421"},
		{"n", "b.example.org", "127.0.0.1", "b.example.org:8422", ""}, // its clients do not come through that name
		{"n", "*.example.org", "0.0.0.0", "", ""},
		{"b", "*.example.org", "0.0.0.0", "b.example.org:8422", "b.example.org:8421"},
		{"b", "other.example.org", "0.0.0.0", "", ""},
	} {
		opts := &natsserver.Options{ServerName: c.name, Host: c.listen, Port: 8421, Cluster: natsserver.ClusterOpts{Port: 8422}}
		opts.Routes = []*url.URL{{Host: "a.example.org:8422"}, {Host: "b.example.org:9422"}, {Host: "b.example.org:8422"}}

		server.Advertise(opts, &x509.Certificate{DNSNames: []string{c.certified}})
		if opts.Cluster.Advertise != c.route || opts.ClientAdvertise != c.client {
			t.Errorf("%+v: got %q and %q", c, opts.Cluster.Advertise, opts.ClientAdvertise)
		}
	}
}
