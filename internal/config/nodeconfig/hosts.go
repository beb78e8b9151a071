package nodeconfig

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// PublicHosts returns the names under which a proxy may serve the API: those of api.hosts, and that of the company's
// URL, which may be empty.
func (c Config) PublicHosts(companyURL string) (names []string) {
	for _, text := range slices.Concat(c.APIHosts, []string{companyURL}) {
		if name, ok := parseHost(text); ok {
			names = append(names, name)
		}
	}
	return names
}

var dnsName = lazy.Regexp(`^[\w-]+(\.[\w-]+)*$`)

// parseHost returns the name or address in NAME, NAME:PORT or a URL, as a browser sends it.
func parseHost(text string) (name string, ok bool) {
	text = strings.TrimSpace(text)
	if addr, err := netip.ParseAddr(text); err == nil {
		return addr.String(), true
	}
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.User != nil {
		return "", false
	}
	name = strings.TrimSuffix(u.Hostname(), ".")
	if addr, err := netip.ParseAddr(name); err == nil {
		return addr.String(), true
	}
	if ascii, err := idna.Lookup.ToASCII(name); err == nil { // it refuses underscores, which browsers take
		name = ascii
	}
	return name, dnsName.MatchString(name)
}

func (k *check) hosts() {
	for _, text := range k.c.APIHosts {
		if _, ok := parseHost(text); !ok {
			k.refuse("api.hosts", strictyaml.Quote(redact(text))+" is not a host name",
				"write each name in full, such as tenure.shop.example; there are no wildcards")
		}
	}
}
