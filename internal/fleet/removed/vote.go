package removed

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const dismissEvery = 2 * time.Second

// DismissVoters takes the vote from offline servers that were removed, or whose nodes were, until ctx ends. A server that
// returns with its old disk has a vote again before it can learn that. Every server runs this, and a repeat does no harm.
func DismissVoters(ctx context.Context, server *server.Server, store broker.Store, log *slog.Logger) error {
	for retry.Sleep(ctx, dismissEvery) {
		voters, _ := server.Voters() // without them, there is nothing to do until the next round
		for _, v := range voters {
			if v.Online {
				continue
			}

			gone := server.WasRemoved(v.ID) || (v.Name != "" && errors.Is(Check(ctx, store, v.Name), ErrRemoved))
			if gone && server.RemoveMember(ctx, v) == nil {
				log.Info("removed_server_dismissed", "server", cmp.Or(v.Name, v.ID))
			}
		}
	}

	return context.Cause(ctx)
}
