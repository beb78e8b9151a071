package toolserver

import (
	"cmp"
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// Listed returns the tools that a seat's next turn would get, as far as they are known now. Unlike Tools, it waits for
// nothing and replaces no servers, so it is safe while a turn runs. It does not keep the servers either, so a call may fail.
func (s *Servers) Listed(handle string) []tool.Tool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st := s.seats[handle]; st != nil {
		return st.listed
	}
	return nil
}

// Relist is like Listed, but first asks the servers whose tools can change unannounced, as a turn does. It returns nil if
// that fails, if ctx ends first, or if the servers of the newest revision did not start.
func (s *Servers) Relist(ctx context.Context, handle string) []tool.Tool {
	answer := make(chan []tool.Tool, 1)
	st := s.signal(handle, func(p *signals) { p.lists = append(p.lists, answer) })
	if st == nil {
		return nil
	}

	select {
	case tools := <-answer:
		return tools
	case <-st.ctx.Done():
		return nil
	case <-ctx.Done():
		return nil
	}
}

// relist answers the callers of Relist.
func (st *seat) relist(ctx context.Context, answers []chan<- []tool.Tool) {
	next := cmp.Or(st.staged, st.running)
	healthy := func() bool { return ctx.Err() == nil && st.restart.due == nil && st.recheck.due == nil }
	if len(answers) > 0 && healthy() {
		for _, srv := range next.servers {
			srv.catalog.at = time.Time{} // a tool may have been deployed within relistAfter
		}
		st.refresh(ctx, true)
	}

	for _, answer := range answers {
		if healthy() {
			answer <- next.tools
		}
		close(answer)
	}
}
