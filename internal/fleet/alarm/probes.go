package alarm

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	probeEvery = 10 * time.Second
	// minFree is twice the room at which a node's views stop. An alert has to be stored before it is sent.
	minFree = 512 << 20
)

// Probes check the dependencies of a node whose repair no use would show soon.
type Probes struct {
	Board *Board
	// FreeBytes returns the room on the disk of the data directory, and StoreStopped whether the node's server has met
	// an error there. Either may be nil.
	FreeBytes    func() (uint64, error)
	StoreStopped func() bool
	// Unread has the names of the secrets that somebody on this node has failed to read. Only these are probed, because a
	// vault may charge for each request.
	Unread *sync.Map
	// Needs reports whether this node should have a secret. It need not have those of seats that run elsewhere.
	Needs  func(name string) bool
	Secret func(ctx context.Context, name string) (string, error)
}

// WatchDisk runs until ctx ends.
func (p Probes) WatchDisk(ctx context.Context) error {
	for retry.Sleep(ctx, probeEvery) {
		p.Board.Report(health.Use{Kind: health.Disk, Status: p.diskStatus(), Certain: true})
	}

	return nil
}

func (p Probes) diskStatus() string {
	if p.StoreStopped != nil && p.StoreStopped() {
		return "has refused a write; make room, then restart the node"
	}
	if p.FreeBytes == nil {
		return ""
	}

	switch free, err := p.FreeBytes(); {
	case err != nil:
		return "cannot be read"
	case free < minFree:
		return fmt.Sprintf("has only %d MB left", free>>20)
	}

	return ""
}

// WatchSecrets runs until ctx ends.
func (p Probes) WatchSecrets(ctx context.Context) error {
	for retry.Sleep(ctx, probeEvery) {
		alarms, _ := p.Board.Recent()
		for _, a := range alarms {
			if a.Kind == health.Secret && a.Node == p.Board.Node { // it may be from before a restart
				p.Unread.Store(a.Name, true)
			}
		}

		for name := range p.Unread.Range {
			p.probeSecret(ctx, fmt.Sprint(name))
		}
	}

	return nil
}

func (p Probes) probeSecret(ctx context.Context, name string) {
	var err error
	if p.Needs(name) {
		_, err = p.Secret(ctx, name)
	}
	if err == nil {
		p.Unread.Delete(name)
	}

	p.Board.Report(health.Use{Kind: health.Secret, Name: name}.Ended(err, ""))
}
