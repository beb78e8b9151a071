// Package leveltest sets up fleets and nodes of a given feature level for tests.
package leveltest

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// TB is what Raise needs of a test; *testing.T and *rapid.T have it.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
	Context() context.Context
}

// Raise takes a fleet to the highest level, whichever nodes it has. A fleet without a company gets one
// named Acme, with no roles.
func Raise(tb TB, store broker.Store) {
	tb.Helper()
	RaiseTo(tb, store, level.Max)
}

// RaiseTo is Raise for any level.
func RaiseTo(tb TB, store broker.Store, to int) {
	tb.Helper()
	if err := raise(tb.Context(), store, to); err != nil {
		tb.Fatalf("raise the feature level: %v", err)
	}
}

func raise(ctx context.Context, store broker.Store, to int) error {
	if err := broker.CreateStreams(ctx, store, to); err != nil {
		return err
	}
	shell := commands.New(broker.NewLog(store), store.Subjects(), "op:00000000")
	_, found, err := shell.Company(ctx)
	if err != nil {
		return err
	}
	if found {
		_, err = shell.Upgrade(ctx, to)
		return err
	}
	packed, digest, err := company.Pack([]byte("company: {name: Acme}\nroles: []\n"), company.MaxDocument)
	if err != nil {
		return err
	}
	_, err = shell.Apply(ctx, events.CompanyApplied{Name: "Acme", Digest: digest, Document: packed, Level: to})
	return err
}
