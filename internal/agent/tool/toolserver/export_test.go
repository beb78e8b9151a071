package toolserver

import "time"

// RetryAfter has servers of a revision that did not start tried again after this time.
func RetryAfter(first time.Duration) { retryFirst = first }

// Settled waits until no server is being started or ended beside the seats.
func (s *Servers) Settled() {
	for tick := time.Tick(time.Millisecond); s.reconciling(); {
		<-tick
	}
	s.beside.Wait()
}

func (s *Servers) reconciling() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.seats {
		if st.phase == working || st.pending.any() {
			return true
		}
	}
	return false
}

// WarmWithin has Warm wait no longer than this for a slot.
func (s *Servers) WarmWithin(limit time.Duration) { s.warmWait = limit }

// Busy has as many other seats start their servers as may do so at once.
func (s *Servers) Busy() {
	for range maxChanging {
		s.starting <- struct{}{}
	}
}

// ProbeWithin gives a server this long to show that it does not hang.
func ProbeWithin(limit time.Duration) { probeTimeout = limit }

// Pure parts, for fuzzing.
var (
	Normalize    = normalize
	OfferedNames = offeredNames
)

var NewRESTTransports = newRESTTransports

// TokenParams returns the fields that a token request has besides the client and its scopes.
var TokenParams = Spec.tokenParams

var BodyText = bodyText
