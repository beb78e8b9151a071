package server

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Servers speak to each other in the system account, which no client can reach. That needs neither a store nor a quorum.
const (
	statusSubject  = "tenure.server.status"
	inspectSubject = "tenure.server.inspect." // and the ServerID
	statusEvery    = time.Second
)

// A panel has what a server knows of its own health and of the others'. It is safe for concurrent use, and never waits
// for the disk.
type panel struct {
	mu      sync.Mutex
	own     vitals.Status
	flushes vitals.Flushes
	heard   vitals.Heard
	settled bool // own.Lacks has had time to tell
}

func (p *panel) change(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()

	do()
}

// set replaces the problem of a kind, and reports whether it has begun or ended.
func (p *panel) set(kind vitals.Kind, text string) (changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	had := p.own.Has(kind)
	p.own = p.own.With(kind, text)

	return had != p.own.Has(kind)
}

// read returns this server's status, and those of the others that still speak.
func (p *panel) read() (own vitals.Status, others []vitals.Status) {
	p.mu.Lock()
	defer p.mu.Unlock()

	now := time.Now()
	p.own.Flush = p.flushes.Typical(now)

	return p.own, p.heard.Fresh(now)
}

// Vitals returns what the servers last said of their health, this one first. It sends no message.
func (s *Server) Vitals() []vitals.Status {
	own, _ := s.panel.read()
	var others []vitals.Status
	s.panel.change(func() { others = s.panel.heard.Known(time.Now()) })

	return append([]vitals.Status{own}, others...)
}

// talk tells the other servers this one's status, and hears theirs, until ctx ends.
func (s *Server) talk(ctx context.Context) error {
	nc, err := s.connectAsSystem()
	if err != nil {
		return err
	}
	defer nc.Close()

	_, err = nc.Subscribe(statusSubject, func(m *nats.Msg) {
		var status vitals.Status
		if json.Unmarshal(m.Data, &status) == nil && status.Server != s.Name() {
			s.panel.change(func() {
				s.panel.heard[status.Server] = vitals.Report{Status: status, At: time.Now()}
				s.panel.own.Roll = s.panel.own.Roll.Merge(status.Roll)
			})
		}
	})
	if err != nil {
		return err
	}

	for {
		own, _ := s.panel.read()
		raw, err := json.Marshal(own)
		if err != nil {
			return err
		}
		_ = nc.Publish(statusSubject, raw) // the next one follows

		if !retry.Sleep(ctx, statusEvery) {
			return context.Cause(ctx)
		}
	}
}

var errNoStatus = errors.New("it does not answer")

// An inspection says why a server is asked to scan its files.
type inspection string

const (
	forAudit inspection = "audit"
	forCopy  inspection = "copy" // the asker is about to copy from it
)

// inspect has another server scan all its files, and returns its status after that. It waits as long as that server speaks.
func (s *Server) inspect(ctx context.Context, name string, why inspection) (status vitals.Status, _ error) {
	nc, err := s.connectAsSystem()
	if err != nil {
		return status, err
	}
	defer nc.Close()

	replies, err := nc.SubscribeSync(nc.NewInbox())
	if err != nil {
		return status, err
	}

	run := s.runOf(name)
	if run == "" {
		return status, errNoStatus
	}
	if err := nc.PublishRequest(inspectSubject+broker.ServerID(name), replies.Subject, []byte(why)); err != nil {
		return status, err
	}

	for ctx.Err() == nil && s.runOf(name) == run {
		msg, err := replies.NextMsg(readyPoll)
		switch {
		case errors.Is(err, nats.ErrTimeout):
			continue
		case err != nil:
			return status, errNoStatus
		case json.Unmarshal(msg.Data, &status) != nil:
			return status, errors.New(string(msg.Data))
		}

		return status, nil
	}

	return status, errors.Join(errNoStatus, context.Cause(ctx))
}

// runOf returns the run of another server, or "" if it does not speak.
func (s *Server) runOf(name string) string {
	_, others := s.panel.read()
	if i := slices.IndexFunc(others, func(o vitals.Status) bool { return o.Server == name }); i >= 0 {
		return others[i].Run
	}

	return ""
}

// serveInspections answers inspect until ctx ends.
func (s *Server) serveInspections(ctx context.Context) error {
	return s.serve(ctx, inspectSubject, func(why []byte) ([]byte, error) {
		status, err := s.inspectSelf(ctx, inspection(why))
		if err != nil {
			return nil, err
		}
		if inspection(why) == forCopy && !status.Has(vitals.Damaged) {
			s.compactRaftLogs(ctx)
		}

		return json.Marshal(status)
	})
}

// serve answers the requests of one kind to this server, one at a time, until ctx ends. An error is sent as its text.
func (s *Server) serve(ctx context.Context, subject string, answer func(request []byte) ([]byte, error)) error {
	nc, err := s.connectAsSystem()
	if err != nil {
		return err
	}
	defer nc.Close()

	requests, err := nc.SubscribeSync(subject + broker.ServerID(s.Name()))
	if err != nil {
		return err
	}

	for {
		msg, err := requests.NextMsgWithContext(ctx)
		if err != nil {
			return err
		}

		reply, err := answer(msg.Data)
		if err != nil {
			reply = []byte(err.Error())
		}
		_ = msg.Respond(reply) // the asker gives up by itself
	}
}
