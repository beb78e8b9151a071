package hostlist

import (
	"net/netip"
	"slices"
)

var (
	global6 = netip.MustParsePrefix("2000::/3")
	// nat64 addresses end with the IPv4 address that they lead to.
	nat64 = netip.MustParsePrefix("64:ff9b::/96")
	// special are the ranges that package netip takes for global, although they do not lead to a host on the internet.
	special = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"),
		netip.MustParsePrefix("100.64.0.0/10"),    // carrier-grade NAT, and VPNs such as Tailscale
		netip.MustParsePrefix("168.63.129.16/32"), // Azure's services for the machine itself
		netip.MustParsePrefix("192.0.0.0/24"),     // protocol assignments
		netip.MustParsePrefix("198.18.0.0/15"),    // benchmarks
		netip.MustParsePrefix("240.0.0.0/4"),      // reserved, and used inside some clusters
		netip.MustParsePrefix("2001::/32"),        // Teredo and 6to4 wrap any IPv4 address
		netip.MustParsePrefix("2002::/16"),
	}
)

// public reports whether an unmapped address is neither private nor local.
func public(a netip.Addr) bool {
	if nat64.Contains(a) {
		return public(netip.AddrFrom4([4]byte(a.AsSlice()[12:])))
	}
	if a.Is6() && !global6.Contains(a) {
		return false
	}
	return a.IsGlobalUnicast() && !a.IsPrivate() && !slices.ContainsFunc(special, func(p netip.Prefix) bool { return p.Contains(a) })
}
