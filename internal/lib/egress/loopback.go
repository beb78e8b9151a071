package egress

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/hostlist"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// ownLoopback has no [::1]. Python's urllib would need that form, but httpx, which the SDKs of models use, fails on it.
const ownLoopback = "localhost,127.0.0.1,::1"

// BypassLoopback lets a program reach the servers that it starts itself, unless that would keep it from a listed host. Java
// does so in any case. Call it before Connect.
func (p *Proxy) BypassLoopback(program *subprocess.Program) {
	direct := ownLoopback
	if slices.ContainsFunc(p.allowed, onlyThroughProxy) {
		direct = ""
	}

	// Clients differ in which spelling they prefer, so if the role sets only one, the other gets its value.
	for _, entry := range program.Env {
		if name, value, _ := strings.Cut(entry, "="); name == "NO_PROXY" || name == "no_proxy" {
			direct = value
		}
	}

	program.Env = append([]string{"NO_PROXY=" + direct, "no_proxy=" + direct}, program.Env...)
}

// onlyThroughProxy reports whether ownLoopback covers an entry that has no listener in the program's network.
func onlyThroughProxy(e hostlist.Entry) bool {
	isBelowLocalhost := strings.HasSuffix(e.Name, ".localhost") || (e.Below && e.Name == "localhost")
	if isBelowLocalhost || e.Addr == netip.IPv6Loopback() {
		return true
	}

	return slices.Contains(e.Addrs(), loopback4) && e.Port < firstUnprivileged // 0 stands for 80 and 443
}
