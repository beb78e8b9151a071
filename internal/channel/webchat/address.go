package webchat

import (
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/internal/channel/hook"
)

const (
	// Requests of one address to one node. They bound what a flood of refused requests costs the broker.
	requestRate  = 5
	requestBurst = 100
	maxAddresses = 10_000
)

// clientAddress returns the address that a request counts against. Each proxy appends its own peer to X-Forwarded-For,
// so the last entry that is not a proxy's is true, and those before it are the client's invention.
func clientAddress(remote string, forwarded []string, proxies []netip.Prefix) string {
	addr := parseAddress(remote)
	for _, hop := range slices.Backward(strings.Split(strings.Join(forwarded, ","), ",")) {
		next := parseAddress(strings.TrimSpace(hop))
		if !next.IsValid() || !slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(addr) }) {
			break
		}
		addr = next
	}
	return hook.Network(addr)
}

// parseAddress reads an address with or without a port. It returns the zero value for anything else.
func parseAddress(s string) netip.Addr {
	addr, err := netip.ParseAddr(strings.Trim(s, "[]"))
	if err != nil {
		withPort, _ := netip.ParseAddrPort(s)
		addr = withPort.Addr()
	}
	return addr.Unmap().WithZone("")
}

// throttle limits the rate of each address.
type throttle struct {
	mu      sync.Mutex
	buckets *simplelru.LRU[string, *rate.Limiter]
}

func (t *throttle) allow(address string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.buckets == nil {
		t.buckets, _ = simplelru.NewLRU[string, *rate.Limiter](maxAddresses, nil) // the size is positive
	}
	bucket, ok := t.buckets.Get(address)
	if !ok {
		bucket = rate.NewLimiter(requestRate, requestBurst)
		t.buckets.Add(address, bucket)
	}
	return bucket.Allow()
}

// slots bounds the long requests of a node, and the share of one address.
type slots struct {
	total, each int

	mu    sync.Mutex
	used  int
	taken map[string]int
}

// take returns nil if there is no room.
func (s *slots) take(address string) (release func()) {
	return s.takeIf(address, func(int, int) bool { return true })
}

// takeIf is take if allowed agrees, given how many slots the address has and how many are taken in all.
func (s *slots) takeIf(address string, allowed func(own, all int) bool) (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used >= s.total || s.taken[address] >= s.each || !allowed(s.taken[address], s.used) {
		return nil
	}
	if s.taken == nil {
		s.taken = map[string]int{}
	}
	s.used++
	s.taken[address]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.used--
		if s.taken[address]--; s.taken[address] == 0 {
			delete(s.taken, address)
		}
	}
}
