package signin

import (
	"context"
	"crypto/rand"
	"maps"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// SessionFor is how long a session lasts.
const SessionFor = 12 * time.Hour

const (
	maxRevisions  = 256 // of the company, that a session outlasts
	refreshEvery  = 2 * time.Second
	brokerTimeout = 3 * time.Second
	maxConflicts  = 16
)

// A Session has two halves. A request must show both.
type Session struct {
	Cookie, Key string
	Redirect    string // the address of the page that signed in
}

// grant is what a session's cookie says. It has no rights: those are the role's at each request.
type grant struct {
	Random   string `json:"random"`
	Handle   string `json:"handle"`
	Address  string `json:"address"`  // its mac, because other ports of the host get the cookie
	Revision uint64 `json:"revision"` // of the company, at the sign-in
	SignOuts uint64 `json:"sign_outs"`
	Until    int64  `json:"until"`
}

// open returns a session for the person with that verified address.
func (s *Service) open(ctx context.Context, address string) (Session, error) {
	c, revision := s.Company.InForce()
	for handle, has := range addressesOf(c) {
		if has != lowerASCII(address) {
			continue
		}
		signOuts, err := s.loadSignOuts(ctx)
		if err != nil {
			return Session{}, err
		}
		text := encode(grant{rand.Text(), handle, s.mac("address", has), revision, signOuts[handle], time.Now().Add(SessionFor).Unix()})
		s.Log.Info("signed_in", "person", handle)
		return Session{Cookie: text + "." + s.mac("cookie", text), Key: s.mac("key", text)}, nil
	}
	return Session{}, &RefusedError{Message: events.Shorten(address, maxQuoted) + " has no access here; an admin can give a human role that email and an access"}
}

// lowerASCII leaves other letters alone: strings.ToLower turns the Kelvin sign into k, and so one address into another.
func lowerASCII(s string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			r += 'a' - 'A'
		}
		return r
	}, s)
}

// addressesOf returns the addresses of those who may sign in, by handle.
func addressesOf(c company.Company) map[string]string {
	all := map[string]string{}
	for _, r := range c.Roles {
		if r.Kind == company.Human && r.Email != "" && r.Access != "" {
			all[r.Handle] = r.Email
		}
	}
	return all
}

// Person returns the holder of a valid session, with the rights that she has now.
func (s *Service) Person(ctx context.Context, cookie, key string) (_ identity.Principal, ok bool) {
	var g grant
	text, proof, _ := strings.Cut(cookie, ".")
	if !s.proves(proof, "cookie", text) || !s.proves(key, "key", text) || !decode(text, &g) || time.Now().Unix() >= g.Until {
		return identity.Principal{}, false
	}
	// The request that opened a subscription may be over.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), brokerTimeout)
	defer cancel()
	c, revision := s.Company.InForce()
	role, _ := c.Role(g.Handle)
	if !s.proves(g.Address, "address", role.Email) || !s.keptAccess(ctx, g, role.Email, revision) || s.signedOut(ctx, g) {
		return identity.Principal{}, false
	}
	return c.Principal(g.Handle)
}

// keptAccess reports whether the person had that address and some access in each revision between her sign-in and
// the current one. Otherwise, adding a removed role again would revive its sessions.
func (s *Service) keptAccess(ctx context.Context, g grant, address string, current uint64) bool {
	if current > g.Revision+maxRevisions {
		return false
	}
	for revision := g.Revision + 1; revision < current; revision++ {
		if then, err := s.addressesAt(ctx, revision); err != nil || then[g.Handle] != address {
			return false
		}
	}
	return true
}

func (s *Service) addressesAt(ctx context.Context, revision uint64) (map[string]string, error) {
	s.mu.Lock()
	all, known := s.addresses[revision]
	s.mu.Unlock()
	if known {
		return all, nil
	}
	c, _, err := s.Company.Revision(ctx, revision)
	if err != nil {
		return nil, err
	}
	all = addressesOf(c)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.addresses == nil {
		s.addresses = map[uint64]map[string]string{}
	}
	maps.DeleteFunc(s.addresses, func(old uint64, _ map[string]string) bool { return old+maxRevisions < revision })
	s.addresses[revision] = all
	return all, nil
}

// signedOut reports whether the person has signed out since g was granted. While the broker is away, it goes by what
// it read last, so that people can still look at the fleet.
func (s *Service) signedOut(ctx context.Context, g grant) bool {
	s.mu.Lock()
	counts := s.signOuts
	due := counts == nil || !time.Now().Before(s.refreshAt)
	if due {
		s.refreshAt = time.Now().Add(3 * brokerTimeout) // unless the read succeeds
	}
	s.mu.Unlock()
	if due {
		if newer, err := s.loadSignOuts(ctx); err == nil {
			counts = newer
		}
	}
	return counts == nil || counts[g.Handle] > g.SignOuts
}

func (s *Service) loadSignOuts(ctx context.Context) (map[string]uint64, error) {
	counts, _, err := s.SignOuts.Load(ctx)
	if err != nil {
		return nil, err
	}
	return s.noteSignOuts(counts), nil
}

// noteSignOuts merges counts into the known ones, because reads may end in any order. The result must not be changed.
func (s *Service) noteSignOuts(counts map[string]uint64) map[string]uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	merged := map[string]uint64{}
	maps.Copy(merged, s.signOuts)
	for handle, n := range counts {
		merged[handle] = max(merged[handle], n)
	}
	s.signOuts, s.refreshAt = merged, time.Now().Add(refreshEvery)
	return merged
}

// SignOut ends all sessions of a person: on this node at once, and on others within two seconds.
func (s *Service) SignOut(ctx context.Context, handle string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*brokerTimeout)
	defer cancel()
	err := events.RetryOnConflict(maxConflicts, func() error { return s.countSignOut(ctx, handle) })
	if err == nil {
		s.Log.Info("signed_out", "person", handle)
	}
	return err
}

func (s *Service) countSignOut(ctx context.Context, handle string) error {
	stored, version, err := s.SignOuts.Load(ctx)
	if err != nil {
		return err
	}
	counts := maps.Clone(s.noteSignOuts(stored))
	counts[handle]++
	if err = s.SignOuts.Swap(ctx, counts, version); err == nil {
		s.noteSignOuts(counts)
	}
	return err
}
