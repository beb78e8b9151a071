package graph

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections"
)

// maxBlocks bounds the blocked senders, so that one answer lists them all. Requests at the same moment may pass it by
// a few, which the list leaves room for.
const maxBlocks = 5000

// blockList is the fleet's list of blocked senders; *blocklist.List is.
type blockList interface {
	Has(ctx context.Context, sender string) (bool, error)
	Digest(ctx context.Context, sender string) (string, error)
	Set(ctx context.Context, digest string, blocked bool, by string) error
}

// senderBlock reads the state of the sender with that digest.
func (view viewer) senderBlock(ctx context.Context, digest string) (*model.SenderBlock, error) {
	out := &model.SenderBlock{Digest: digest}
	return out, view(ctx, func(r projections.Reader) error {
		b, blocked, err := r.SenderBlock(digest)
		if blocked {
			*out = *senderBlockOf(b)
		}
		return err
	})
}

func senderBlockOf(b projections.SenderBlock) *model.SenderBlock {
	return &model.SenderBlock{Digest: b.Digest, Blocked: true, By: text(b.By), At: stamped(b.At)}
}

// blockDigest returns the digest of the sender that id names. The list of blocks has only digests, so an id that is the
// digest of a block stands for itself. No error quotes the id, since errors are logged.
func (r *resolver) blockDigest(ctx context.Context, view viewer, id string) (string, error) {
	if err := line("id", id, maxConversation); err != nil {
		return "", err
	}
	if r.deps.Blocks == nil {
		return "", model.Unavailablef("only a running node has the key that names senders; senderBlocks lists the digests")
	}
	if finder.IsDigest(id) {
		b, err := view.senderBlock(ctx, id)
		if err != nil || b.Blocked {
			return id, err
		}
	}
	return r.deps.Blocks.Digest(ctx, id)
}

// SenderBlock tells whether a sender is blocked.
func (q queryResolver) SenderBlock(ctx context.Context, id string) (*model.SenderBlock, error) {
	view := viewer(readingOf(ctx).read)
	digest, err := q.blockDigest(ctx, view, id)
	if err != nil {
		return nil, err
	}
	return view.senderBlock(ctx, digest)
}

// SenderBlocks lists the blocked senders, newest first.
func (q queryResolver) SenderBlocks(ctx context.Context) ([]*model.SenderBlock, error) {
	out := []*model.SenderBlock{}
	err := readingOf(ctx).read(ctx, func(r projections.Reader) error {
		all, err := r.SenderBlocks(2 * maxBlocks)
		slices.SortFunc(all, func(a, b projections.SenderBlock) int {
			return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.Digest, b.Digest))
		})
		for _, b := range all {
			out = append(out, senderBlockOf(b))
		}
		return err
	})
	return out, err
}

// BlockSender has a sender's mail dropped.
func (m mutationResolver) BlockSender(ctx context.Context, id string) (*model.SenderBlock, error) {
	if err := line("id", id, maxConversation); err != nil {
		return nil, err
	}

	sender, err := finder.PastedSender(id)
	if err != nil {
		return nil, model.Badf("id", "%v", err)
	}

	c, _ := m.deps.Company.Company()
	if role, _ := c.Role(sender); role.Kind == company.Agent {
		return nil, model.Badf("id", "it is a seat, which `tenure seat pause` stops; name the sender as her mail does, such as email:ada@example.org")
	}

	return m.setBlock(ctx, sender, true)
}

// UnblockSender ends a block. Release 0.4.0 could store one for each spelling of a sender, so it ends them all.
func (m mutationResolver) UnblockSender(ctx context.Context, id string) (*model.SenderBlock, error) {
	state, err := m.setBlock(ctx, id, false)
	for more := len(finder.Spellings(id)) - 1; more > 0 && err == nil; more-- {
		_, err = m.setBlock(ctx, id, false)
	}
	return state, err
}

func (m mutationResolver) setBlock(ctx context.Context, id string, blocked bool) (*model.SenderBlock, error) {
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	view := viewer(m.deps.Views.View)
	digest, err := m.blockDigest(ctx, view, id)
	if err == nil && blocked {
		err = view(ctx, func(r projections.Reader) error { return roomForBlock(r, digest) })
	}
	if err != nil {
		return nil, err
	}
	err = m.deps.Blocks.Set(ctx, digest, blocked, actorOf(ctx))
	if errors.Is(err, events.ErrUnknown) || err != nil && ctx.Err() != nil {
		return nil, &model.Error{
			Code: model.Unavailable, Message: "the change may have been stored; ask again, which does no harm",
			More: map[string]any{"outcome": "unknown"},
		}
	}
	if err != nil {
		return nil, err
	}
	return view.senderBlock(ctx, digest)
}

func roomForBlock(r projections.BlockReader, digest string) error {
	_, blocked, err := r.SenderBlock(digest)
	if err != nil || blocked {
		return err
	}
	all, err := r.SenderBlocks(maxBlocks)
	if len(all) == maxBlocks {
		return refused("too_many_blocks", fmt.Sprintf("%d senders are blocked, which is the limit; unblock old ones first", maxBlocks), nil)
	}
	return err
}

func blockCosts(c *generated.ComplexityRoot) {
	c.Query.SenderBlocks = func(child int) int { return child + costDocument } // it is not paged
}
