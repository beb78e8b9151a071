package seattest

import (
	"context"

	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// Part is a part of a seat that a test makes of functions; one that is nil does
// nothing.
type Part struct {
	Called string
	OnWarm func(ctx context.Context, handle string) error
	OnUp   func(ctx context.Context, s component.Held) error
	OnDown func(ctx context.Context, handle string, mode component.Mode) error
}

// Name implements component.Part.
func (p Part) Name() string { return p.Called }

// Warm implements component.Part.
func (p Part) Warm(ctx context.Context, handle string) error {
	if p.OnWarm == nil {
		return nil
	}
	return p.OnWarm(ctx, handle)
}

// Up implements component.Part.
func (p Part) Up(ctx context.Context, s component.Held) error {
	if p.OnUp == nil {
		return nil
	}
	return p.OnUp(ctx, s)
}

// Down implements component.Part.
func (p Part) Down(ctx context.Context, handle string, mode component.Mode) error {
	if p.OnDown == nil {
		return nil
	}
	return p.OnDown(ctx, handle, mode)
}
