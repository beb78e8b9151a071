package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	// pauseTimeout leaves most of a pause for the capture when some node does not answer.
	pauseTimeout  = maxPause / 3
	statusTimeout = 2 * time.Second
)

// Service is a node's part in the backups of its fleet.
type Service struct {
	source  Source
	nodes   func() ([]string, error)
	method  peer.Method[request, bool]
	running atomic.Bool
}

// request begins or ends the pause that it names, if any. The reply says whether the node is taking a backup.
type request struct {
	Pause  string `json:"pause,omitempty"`
	Resume string `json:"resume,omitempty"`
}

// NewService registers the service on a bus that does not run yet. nodes lists the nodes that may be alive.
func NewService(source Source, gate *Gate, bus peer.Bus, nodes func() ([]string, error)) *Service {
	s := &Service{source: source, nodes: nodes}
	s.source.Pause = s.pause
	s.method = peer.Method[request, bool]{Name: "backup", Bus: bus, Self: source.Self, Handle: func(ctx context.Context, r request) (bool, error) {
		if gate.Resume(r.Resume); r.Pause != "" {
			gate.Pause(ctx, r.Pause)
		}
		return s.running.Load(), nil
	}}
	s.method.Serve()
	return s
}

// Create is Source.Create, one at a time.
func (s *Service) Create(ctx context.Context, w io.Writer, actor string) error {
	return s.Deliver(ctx, w, actor, nil)
}

// Deliver is Source.Deliver, one at a time.
func (s *Service) Deliver(ctx context.Context, w io.Writer, actor string, commit func() error) error {
	if !s.running.CompareAndSwap(false, true) {
		return errcode.New(errcode.BackupBusy, "this node is already taking a backup; try again when it has finished")
	}
	defer s.running.Store(false)
	return s.source.Deliver(ctx, w, actor, commit)
}

// pause ignores failures: the capture finds out whether a node went on writing.
func (s *Service) pause(ctx context.Context) (resume func()) {
	id := rand.Text()
	_, _ = s.broadcast(ctx, request{Pause: id}, pauseTimeout)
	return func() { _, _ = s.broadcast(ctx, request{Resume: id}, pauseTimeout) }
}

// Running reports whether any node is taking a backup.
func (s *Service) Running(ctx context.Context) (bool, error) {
	return s.broadcast(ctx, request{}, statusTimeout)
}

func (s *Service) broadcast(ctx context.Context, r request, timeout time.Duration) (running bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	nodes, err := s.nodes()
	if self := s.source.Self.NodeID(); !slices.Contains(nodes, self) {
		nodes = append(nodes, self)
	}
	replies, errs := make([]bool, len(nodes)), make([]error, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		calls.Go(func() { replies[i], errs[i] = s.method.Call(ctx, node, r) })
	}
	calls.Wait()
	return slices.Contains(replies, true), errors.Join(append(errs, err)...)
}

// Newest returns the record of the newest backup, or the zero value if there is none.
func Newest(ctx context.Context, store broker.Store) (events.BackupTaken, error) {
	m, err := broker.FactsOf(store, events.StreamFleet).Last(ctx, store.Subjects().Backups())
	if errors.Is(err, events.ErrNotFound) {
		return events.BackupTaken{}, nil
	}
	if err != nil {
		return events.BackupTaken{}, err
	}
	r, err := events.Decode(store.Subjects(), m)
	taken, _ := r.Event.(events.BackupTaken)
	return taken, err
}

// Copies names the recorded backups, for the receipt of something that is forgotten now.
func Copies(ctx context.Context, store broker.Store) []string {
	newest, _ := Newest(ctx, store) // the receipt mentions backups in general anyway
	if newest.Chain == "" {
		return nil
	}
	return []string{fmt.Sprintf("the backup taken at %s (chain %.12s) and earlier ones; restore them with --forget-from", newest.TakenAt.Format(time.RFC3339), newest.Chain)}
}
