package secret

import (
	"slices"
	"sync"
)

// maxSeen is how many values a Seen keeps. The oldest go first: they were rotated long ago.
const maxSeen = 1000

// Seen collects the secrets that a process has read, so that it can remove them from what it stores. The zero value is
// ready to use.
type Seen struct {
	mu     sync.Mutex
	values []string // the one that was read last comes last
	hide   func(string) string
}

// Add notes a value.
func (s *Seen) Add(value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.values, value)
	switch {
	case value == "":
		return
	case i >= 0:
		s.values = slices.Delete(s.values, i, i+1)
	default:
		s.values, s.hide = s.values[max(0, len(s.values)+1-maxSeen):], nil
	}
	s.values = append(s.values, value)
}

// Values returns the values so far.
func (s *Seen) Values() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.values)
}

// Hider returns Hide of the values so far, or nil if there are none.
func (s *Seen) Hider() func(string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hide == nil && len(s.values) > 0 {
		s.hide = Hide(s.values...)
	}
	return s.hide
}
