// Package leveltest sets up fleets and nodes of this and of earlier releases for tests.
package leveltest

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/companydiff"
)

const operator events.Incarnation = "op:00000000"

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
	if err := raise(tb.Context(), store); err != nil {
		tb.Fatalf("raise the feature level: %v", err)
	}
}

func raise(ctx context.Context, store broker.Store) error {
	if err := broker.CreateStreams(ctx, store, level.Max); err != nil {
		return err
	}
	shell := commands.New(broker.NewLog(store), store.Subjects(), operator)
	_, found, err := shell.Company(ctx)
	if err != nil {
		return err
	}
	if !found {
		return storeFirst(ctx, store, level.Max)
	}
	_, err = shell.Upgrade(ctx, level.Max)

	return err
}

// Found stores a first revision at any level, as the start of an earlier release would have. Its company is named Acme, and has no roles.
func Found(tb TB, store broker.Store, at int) {
	tb.Helper()
	if err := storeFirst(tb.Context(), store, at); err != nil {
		tb.Fatalf("store the first revision: %v", err)
	}
}

func storeFirst(ctx context.Context, store broker.Store, at int) error {
	packed, digest, err := company.Pack([]byte("company: {name: Acme}\nroles: []\n"), company.MaxDocument)
	if err != nil {
		return err
	}

	id := uuid.NewString()
	meta := events.Meta{ID: id, Command: id, Source: operator, Time: time.Now(), Actor: companydiff.StartActor + operator.NodeID()}
	w, err := events.Encode(store.Subjects(), meta, events.CompanyApplied{Revision: 1, Name: "Acme", Digest: digest, Document: packed, Level: at})
	if err != nil {
		return err
	}
	_, err = store.Stream(events.StreamFleet).Append(ctx, w)

	return err
}
