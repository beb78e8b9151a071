package server

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
)

// A damaged server leaves so that a whole copy can take its place. If every server has the same flaw, there is none, and
// the cause is more likely the scan or NATS than the disks. So a server asks the others before it leaves.

const (
	flawSubject = "tenure.server.flaw." // and the ServerID
	// askFlawFor bounds how long a damaged server goes on serving while it waits for the others' scans.
	askFlawFor = time.Minute
	yes        = "yes"
)

// A flawQuestion asks a server whether it has the flaws of a finding.
type flawQuestion struct {
	Finding damage.Finding `json:"finding"`
	Shared  bool           `json:"shared,omitempty"` // all have said yes, and are to note that
}

// share reports whether every server has the flaws of a finding, and then has each note it. Silence counts as no, since a
// silent server may have the only whole copy.
func (s *Server) share(ctx context.Context, f damage.Finding) bool {
	_, others := s.panel.read()
	others = slices.DeleteFunc(others, func(o vitals.Status) bool { return len(o.Marks) == 0 })
	if s.servers == 1 || len(others) < s.size()-1 {
		return false
	}

	nc, err := s.connectAsSystem()
	if err != nil {
		return false
	}
	defer nc.Close()

	ctx, cancel := context.WithTimeout(ctx, askFlawFor)
	defer cancel()
	confirms := func(name string, q flawQuestion) bool {
		raw, _ := json.Marshal(q) // it has only strings
		reply, err := nc.RequestWithContext(ctx, flawSubject+broker.ServerID(name), raw)

		return err == nil && string(reply.Data) == yes
	}

	if slices.ContainsFunc(others, func(o vitals.Status) bool { return !confirms(o.Server, flawQuestion{Finding: f}) }) {
		return false
	}
	for _, o := range others {
		confirms(o.Server, flawQuestion{Finding: f, Shared: true}) // one that misses this finds it later, and asks
	}

	return s.noteShared(f) == nil
}

func (s *Server) noteShared(f damage.Finding) error {
	s.noting.Lock()
	defer s.noting.Unlock()

	if s.store.Shared().Include(f) {
		return nil
	}

	return s.store.Share(f)
}

// serveFlaws answers share until ctx ends. It never asks back, so servers that ask each other do not wait for each other.
func (s *Server) serveFlaws(ctx context.Context) error {
	return s.serve(ctx, flawSubject, func(request []byte) ([]byte, error) {
		var q flawQuestion
		if err := json.Unmarshal(request, &q); err != nil {
			return nil, err
		}
		if q.Shared {
			return []byte(yes), s.noteShared(q.Finding)
		}
		if has, err := s.store.Has(ctx, q.Finding); err != nil || !has {
			return nil, err
		}

		return []byte(yes), nil
	})
}

func sharedText(shared damage.Findings) string {
	if len(shared) == 0 {
		return ""
	}

	return fmt.Sprintf("has the same damage as all other servers, and stays (%s)", shared)
}
