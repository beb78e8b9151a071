package hook

import "net/netip"

// ipv6Bits is the size of the network that a provider gives one household.
const ipv6Bits = 56

// Network returns the name under which an IP address counts: itself, or for IPv6 its household's network.
func Network(addr netip.Addr) string {
	addr = addr.Unmap().WithZone("")
	if addr.Is6() {
		return netip.PrefixFrom(addr, ipv6Bits).Masked().String()
	}
	return addr.String()
}
