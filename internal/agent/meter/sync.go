package meter

import "context"

// round is one reading of USAGE up to its end, which serves all who asked before it began.
type round struct {
	done chan struct{}
	// Once done is closed:
	err       error
	abandoned bool // by the caller who led it, so it says nothing about the broker
}

// sync calls read on a ledger with all that this node has charged and all that others have stored. It takes two round
// trips, or one if there is nothing to store. Callers who come during those share the next ones.
func (m *Meter) sync(ctx context.Context, read reader) error {
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
	defer cancel()
	for {
		m.mu.Lock()
		if m.next == nil {
			m.next = &round{done: make(chan struct{})}
		}
		r := m.next
		m.mu.Unlock()
		select {
		case <-r.done:
		case m.leading <- struct{}{}:
			m.lead(ctx, r)
			<-m.leading
		case <-ctx.Done():
			return errBehind
		}
		switch {
		case r.err == nil:
			return m.await(ctx, 0, read)
		case !r.abandoned || ctx.Err() != nil:
			return r.err
		}
	}
}

// lead carries out a round, unless another caller has.
func (m *Meter) lead(ctx context.Context, r *round) {
	m.mu.Lock()
	due, charged := m.next == r, len(m.charged)
	if due {
		m.next = nil
	}
	m.mu.Unlock()
	if !due {
		return
	}
	defer close(r.done)
	if r.err = m.catchUp(ctx); r.err != nil {
		r.abandoned = ctx.Err() != nil
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.settleHolds(charged)
}
