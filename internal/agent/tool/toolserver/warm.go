package toolserver

import (
	"context"
	"slices"
	"time"
)

// ahead has the servers that a handoff prepares for a seat.
type ahead struct {
	came  chan struct{}      // closed when the seat has come
	begun chan struct{}      // closed when the servers begin to start
	ready chan struct{}      // closed once set and err are there
	stop  context.CancelFunc // ends the preparation, and the servers unless the seat has come
	over  chan struct{}      // closed when that is done

	set *set
	err error
}

// Warm implements component.Part.
func (s *Servers) Warm(ctx context.Context, handle string) error {
	waiting, cancel := context.WithTimeout(ctx, s.warmWait)
	defer cancel()
	specs, err := s.of(ctx, handle)
	if err != nil || len(specs) == 0 {
		return err
	}
	one := &ahead{came: make(chan struct{}), begun: make(chan struct{}), ready: make(chan struct{}), over: make(chan struct{})}
	ctx, one.stop = context.WithCancel(ctx)
	s.mu.Lock()
	if s.seats[handle] != nil { // it has come meanwhile
		s.mu.Unlock()
		one.stop()
		return nil
	}
	before := s.warm[handle]
	s.warm[handle] = one
	s.beside.Go(func() { s.prepare(ctx, handle, specs, one, before) })
	s.mu.Unlock()
	select {
	case <-one.begun:
		var slow <-chan time.Time // a handoff does not wait as long as some servers may take; Up waits for the rest
		if slices.ContainsFunc(specs, func(spec Spec) bool { return spec.StartTimeout > startTimeout }) {
			slow = time.After(startTimeout)
		}
		select {
		case <-one.ready:
		case <-slow:
			return nil
		}
	case <-one.ready:
	case <-waiting.Done():
		return ctx.Err() // nil if only other seats are slow: an error would count as a refusal, and prepare goes on
	}
	return one.err
}

// prepare starts the servers and ends them with ctx, unless the seat has come. before is an earlier preparation.
func (s *Servers) prepare(ctx context.Context, handle string, specs []Spec, one, before *ahead) {
	defer close(one.over)
	defer context.AfterFunc(s.life, one.stop)() //nolint:contextcheck // the node ends it too
	if before != nil {
		before.stop()
		<-before.over
	}
	one.set, one.err = s.startAhead(ctx, handle, specs, one)
	close(one.ready)
	if one.err != nil {
		one.stop()
	}
	<-ctx.Done()
	select {
	case <-one.came:
		return
	default:
	}
	_ = one.set.end(context.WithoutCancel(ctx)) // what is left is remembered, and ended before the seat comes up here
	one.set = nil
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.warm[handle] == one {
		delete(s.warm, handle)
	}
}

// startAhead starts the servers in a slot, or at once when the seat has come: it is dark until they run.
func (s *Servers) startAhead(ctx context.Context, handle string, specs []Spec, one *ahead) (*set, error) {
	if err := s.mark.Started.Ended(ctx, owner(handle)); err != nil { // Up looks no more if it takes over what starts now
		return nil, err
	}
	select {
	case s.starting <- struct{}{}:
		defer s.starting.free()
	case <-one.came:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	close(one.begun)
	return s.startThese(ctx, handle, 0, specs) // the tenure comes later
}

// take returns the servers for the seat that has come, nil if there are none. It waits for those that are starting.
func (one *ahead) take(ctx context.Context) *set {
	if one == nil {
		return nil
	}
	close(one.came)
	select {
	case <-one.ready:
	case <-ctx.Done():
	}
	one.stop()
	<-one.over
	return one.set
}
