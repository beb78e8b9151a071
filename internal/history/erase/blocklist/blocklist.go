// Package blocklist knows the senders whose mail is dropped (docs/design/history.md). The event log names them only by
// a digest under the key of erasures, so a block holds nothing to erase. Each way in asks Has before it stores or
// counts anything, and a seat's holder asks again before a turn.
package blocklist

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections"
)

// Views are a node's views; *badgerstore.Store is.
type Views interface {
	View(func(projections.View) error) error
	AwaitPosition(ctx context.Context, st events.Stream, position uint64) error
}

// List is one node's side of the fleet's blocks. It is safe for concurrent use.
type List struct {
	Shell *commands.Shell
	Views Views
	Key   *fleetstate.Key // that of erasures
}

// Has reports whether a sender is blocked. It reads this node's view, which costs a fleet without blocks one scan and
// no request. If the view cannot be read, it asks the log's leader.
func (l *List) Has(ctx context.Context, sender string) (blocked bool, _ error) {
	if sender == "" {
		return false, nil
	}
	var some []projections.SenderBlock
	unread := l.Views.View(func(v projections.View) (err error) {
		some, err = v.SenderBlocks(1)
		return err
	})
	if unread == nil && len(some) == 0 {
		return false, nil
	}

	_, blocked, err := l.find(ctx, sender)

	return blocked, err
}

// find returns the digest under which a sender is blocked, in any spelling, or else the one for a new block.
func (l *List) find(ctx context.Context, sender string) (digest string, blocked bool, _ error) {
	key, err := l.Key.Get(ctx)
	if err != nil {
		return "", false, fmt.Errorf("read the key of the blocked senders: %w", err)
	}

	names := finder.Spellings(sender)
	for _, name := range names {
		digest = finder.Key(key).Blocked(name)
		if blocked, err := l.hasDigest(ctx, digest); blocked || err != nil {
			return digest, blocked, err
		}
	}

	return finder.Key(key).Blocked(names[0]), false, nil
}

func (l *List) hasDigest(ctx context.Context, digest string) (blocked bool, _ error) {
	unread := l.Views.View(func(v projections.View) (err error) {
		_, blocked, err = v.SenderBlock(digest)
		return err
	})
	if unread == nil {
		return blocked, nil
	}
	last, err := l.Shell.SenderBlock(ctx, digest)
	if err != nil {
		return false, fmt.Errorf("read the blocked senders: %w", errors.Join(err, unread))
	}
	_, blocked = last.Event.(events.SenderBlocked)
	return blocked, nil
}

// Digest returns what stands for a sender in the event log.
func (l *List) Digest(ctx context.Context, sender string) (string, error) {
	digest, _, err := l.find(ctx, sender)
	return digest, err
}

// Set blocks or unblocks the sender with that digest, and returns once this node's view has the change. It is safe to
// repeat.
func (l *List) Set(ctx context.Context, digest string, blocked bool, by string) error {
	position, err := l.Shell.SetSenderBlock(ctx, digest, blocked, by)
	if err != nil {
		return err
	}
	return l.Views.AwaitPosition(ctx, events.StreamFleet, position)
}
