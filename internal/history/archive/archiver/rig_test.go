package archiver_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
)

const (
	withoutArchive = "company: {name: Acme}\nroles: [{handle: dev, runner: {echo: {}}}]\n"
	withArchive    = withoutArchive + "archive: {}\n"
)

// fleet is an event log without nodes, and a store.
type fleet struct {
	t     *testing.T
	conn  *broker.Memory
	shell *commands.Shell
	store *objectstest.Memory
	key   *archive.Key
}

// withFleet runs a test on a fleet whose company has an archive.
func withFleet(t *testing.T, test func(t *testing.T, f *fleet)) {
	synctest.Test(t, func(t *testing.T) {
		log := seattest.New(t, 15*time.Second)
		leveltest.Raise(t, log.Conn)
		f := &fleet{t, log.Conn, log.Op, &objectstest.Memory{}, archivetest.Key(t)}
		f.apply(withArchive)
		test(t, f)
	})
}

func (f *fleet) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fleet) apply(document string) {
	f.t.Helper()
	_, next, err := roster.Pack("company.yaml", []byte(document))
	f.check(err)
	_, err = f.shell.Apply(f.t.Context(), next)
	f.check(err)
}

func attestation(run string) events.CallAttested {
	return events.CallAttested{CallRef: events.CallRef{Handle: "dev", Epoch: 1, Owner: "a:00000001", Run: run, Number: 1}, Tool: "shop__refund", Revision: 2}
}

func (f *fleet) call(run string) {
	f.t.Helper()
	f.check(f.shell.Attest(f.t.Context(), attestation(run)))
}

func (f *fleet) archiver(store objectstore.Store) *archiver.Archiver {
	return &archiver.Archiver{Target: archiver.Target{Store: store, Key: f.key}, Broker: f.conn, Seals: f.shell, Log: slog.New(slog.DiscardHandler)}
}

// tick lets an archiver that has just started tick once.
func (f *fleet) tick() {
	f.t.Helper()
	f.check(f.archiver(f.store).Tick(f.t.Context()))
}

func (f *fleet) seal() events.ArchiveSealed {
	f.t.Helper()
	seal, _, err := f.shell.LastSeal(f.t.Context())
	f.check(err)
	return seal
}

// expectInLog checks which calls FLEET still has.
func (f *fleet) expectInLog(want ...string) {
	f.t.Helper()
	var got []string
	for r, err := range broker.FactsOf(f.conn, events.StreamFleet).After(f.t.Context(), f.conn.Subjects().Calls(), 0) {
		f.check(err)
		got = append(got, r.Event.(events.CallAttested).Run)
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("FLEET has the calls %q, want %q", got, want)
	}
}

// verify returns the calls of each chapter, joined. It requires the sealed head.
func (f *fleet) verify(trusted archive.Trusted) (calls []string, damages []*archive.Damage) {
	f.t.Helper()
	reader, err := archive.Open(f.t.Context(), f.store, trusted)
	f.check(err)
	_, damages, err = reader.Verify(f.t.Context(), []string{f.seal().Head}, func(s *archive.Segment) error {
		if s.Number == 1 {
			calls = append(calls, "")
		}
		for _, m := range s.Messages {
			r, _ := events.Decode(f.conn.Subjects(), m)
			if call, is := r.Event.(events.CallAttested); is {
				calls[len(calls)-1] += call.Run
			}
		}
		return nil
	})
	f.check(err)

	return calls, damages
}

// expectChapters checks that the archive is intact, that its chapters have these calls, and that FLEET has none left.
func (f *fleet) expectChapters(want ...string) {
	f.t.Helper()
	if got, damages := f.verify(f.key.Trusted()); !slices.Equal(got, want) || len(damages) > 0 {
		f.t.Errorf("the chapters have the calls %q and the damage %v, want %q", got, damages, want)
	}
	f.expectInLog()
}

func (f *fleet) backUp() []byte {
	f.t.Helper()
	var file bytes.Buffer
	f.check(backup.Source{Store: f.conn, Self: "op:00000000"}.Create(f.t.Context(), &file, "ada"))
	return file.Bytes()
}

// restore returns a second fleet, which has the same store and key.
func (f *fleet) restore(file []byte) *fleet {
	f.t.Helper()
	verified, err := backup.Verify(bytes.NewReader(file))
	f.check(err)
	plan, err := verified.Plan(seattest.Prefix, "practice", 0, time.Now())
	f.check(err)

	log := seattest.New(f.t, 15*time.Second)
	f.check(plan.Load(f.t.Context(), bytes.NewReader(file), log.Conn, ""))
	return &fleet{f.t, log.Conn, log.Op, f.store, f.key}
}

// intercepted is a store that hands the creation of its next segment to a function.
type intercepted struct {
	objectstore.Store
	around func(create func() error) error
}

func (s *intercepted) Create(ctx context.Context, name string, content io.Reader) error {
	create := func() error { return s.Store.Create(ctx, name, content) }
	around := s.around
	if around == nil || objectstore.Hidden(name) {
		return create()
	}
	s.around = nil
	return around(create)
}

// tickAround ticks once with an intercepted store.
func (f *fleet) tickAround(around func(create func() error) error) error {
	return f.archiver(&intercepted{f.store, around}).Tick(f.t.Context())
}
