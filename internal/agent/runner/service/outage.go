package service

import (
	"errors"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// During an outage the seat starts no turn, and one probe tries the service. So waiting mail leaves no records and uses no
// budget, and the alarm ends even if no mail waits.

const (
	firstProbe = 500 * time.Millisecond
	lastProbe  = 5 * time.Second
)

// Outage returns why a seat's service cannot be reached, or nil if no turn has found that so.
func (p *Pool) Outage(handle string) error {
	s := p.seat(handle)
	if s == nil {
		return nil
	}

	return s.away()
}

func (s *seat) away() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outage
}

// Refused begins an outage. A turn calls it if the service has ended the connection with ErrRefused before any line.
func (c *Conn) Refused() { c.seat.beginOutage(ErrRefused) }

// Reached ends the service's alarm, which an earlier holder may have raised. A turn calls it once it has received a line.
func (c *Conn) Reached() {
	if c.seat.away() == nil { // an old connection does not show that a new one can be opened
		c.seat.report(nil)
	}
}

func (s *seat) report(err error) {
	s.pool.deps.Health.Report(health.Use{Kind: health.Service, Seat: s.handle}.Ended(err, ""))
}

func (s *seat) beginOutage(why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.outage != nil || s.held.Err() != nil {
		return
	}

	for _, c := range s.idle { // they may take up all the connections that the service allows
		c.expiry.Stop()
		c.Close(nil)
	}
	s.idle = nil

	s.outage = why
	s.pool.deps.Log.Warn("service_unreachable", "seat", s.handle, "err", why, "do", "check the service and its balancer; mail waits meanwhile")
	s.pool.running.Go(s.probe)
}

// probe tries the service until it is back, or the tenure ends. Only its failures count towards the alarm, so that a
// restart of a second or two raises none, however many turns it meets.
func (s *seat) probe() {
	for n := 0; retry.Sleep(s.held, timing.Backoff(n, firstProbe, lastProbe)); n++ {
		err := s.try()
		if s.held.Err() != nil {
			return
		}

		s.report(err)
		s.mu.Lock()
		s.outage = err
		s.mu.Unlock()

		if err == nil {
			s.pool.deps.Log.Info("service_reached", "seat", s.handle)
			return
		}
	}
}

// try returns nil if the seat's turns may start again.
func (s *seat) try() error {
	c, err := s.connect(s.held)
	if errors.Is(err, ErrNoService) {
		return nil
	}
	if err != nil {
		return err
	}
	defer c.Close(nil)

	wait := refusalWindow / 8 // enough for the SDK, and mail is waiting
	if errors.Is(s.away(), ErrRefused) {
		wait = refusalWindow
	}

	retry.Sleep(c.open, wait)
	if errors.Is(c.Err(), ErrRefused) {
		return &health.Error{Err: ErrRefused, Status: "the token is refused"}
	}

	return nil
}
