package nodeconfig

import (
	"net/netip"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// WebSection names the proxies that do TLS in front of the API and the hooks.
type WebSection struct {
	Proxies []string // addresses and networks whose X-Forwarded-For is believed
}

// Networks returns the valid ones of Proxies.
func (s WebSection) Networks() (all []netip.Prefix) {
	for _, proxy := range s.Proxies {
		if network, ok := parseNetwork(proxy); ok {
			all = append(all, network)
		}
	}
	return all
}

func parseNetwork(s string) (netip.Prefix, bool) {
	if addr, err := netip.ParseAddr(s); err == nil {
		return netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen()), true
	}
	network, err := netip.ParsePrefix(s)
	return network, err == nil
}

func (k *check) web() {
	for _, proxy := range k.c.Web.Proxies {
		if _, ok := parseNetwork(proxy); !ok {
			k.refuse("web.proxies", strictyaml.Quote(proxy)+" is not an IP address or a network", "write one such as 127.0.0.1 or 10.0.0.0/8")
		}
	}
}
