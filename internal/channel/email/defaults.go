package email

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
)

// Prepare implements channel.Channel.
func (*Mailer) Prepare(ctx context.Context, p channel.Post) error {
	return channel.Defaults{}.Prepare(ctx, p)
}

// Find implements channel.Channel.
func (*Mailer) Find(ctx context.Context, p channel.Post) (string, error) {
	return channel.Defaults{}.Find(ctx, p)
}

// Split implements channel.Channel.
func (*Mailer) Split(text string) []string { return channel.Defaults{}.Split(text) }

// Pace implements channel.Channel.
func (*Mailer) Pace(to string) (string, time.Duration) { return channel.Defaults{}.Pace(to) }

// Waking implements channel.Channel.
func (*Mailer) Waking(mailIDs []string) string { return channel.Defaults{}.Waking(mailIDs) }

// InThread implements channel.Channel.
func (*Mailer) InThread(mailID string) bool { return channel.Defaults{}.InThread(mailID) }
