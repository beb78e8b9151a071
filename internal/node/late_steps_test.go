package node_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/node"
)

// beforeListing is the key of a context's func(), which runs before a call with that context lists the subjects of a stream.
type beforeListing struct{}

type listingStore struct{ broker.Store }

func (s listingStore) Stream(st events.Stream) broker.Stream {
	return listingStream{s.Store.Stream(st)}
}

type listingStream struct{ broker.Stream }

func (s listingStream) Subjects(ctx context.Context, filter string) (map[string]uint64, error) {
	counts, _, err := s.SubjectsAt(ctx, filter)
	return counts, err
}

func (s listingStream) SubjectsAt(ctx context.Context, filter string) (map[string]uint64, uint64, error) {
	if do, ok := ctx.Value(beforeListing{}).(func()); ok {
		do()
	}
	return s.Stream.SubjectsAt(ctx, filter)
}

// whileListing runs a test with a node that holds the seat dev, and whose store knows beforeListing.
func whileListing(t *testing.T, test func(*testing.T, *seattest.Fleet, *node.Node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		leveltest.Raise(t, f.Conn)
		doc := "company: {name: Acme}\nroles: [{handle: dev, runner: {echo: {}}}]"
		n := boot(t, f, "a", []byte(doc), func(g *node.Given) { g.Store = listingStore{g.Store} })
		f.Until(func() bool { return n.held() == 1 })
		n.Host().Rouse("dev")
		f.Advance(time.Second)
		test(t, f, n.Node)
	})
}

func TestMailThatReturnsWhileJobsAreReadKeepsItsFiles(t *testing.T) {
	t.Parallel()
	whileListing(t, func(t *testing.T, f *seattest.Fleet, n *node.Node) {
		ctx := context.WithValue(t.Context(), beforeListing{}, func() {
			m := events.Mail{Handle: "unheld", Mailbox: events.Inbox, ID: "kept", Type: events.TaskAssigned, Time: time.Now(), Data: []byte("{}")}
			if _, err := f.Op.Send(t.Context(), m); err != nil {
				t.Error(err)
			}
		})
		if open, err := n.OpenMail(ctx, "unheld"); err != nil || !open["kept"] {
			t.Errorf("open mail: %v, %v", open, err)
		}
	})
}

func TestIndexesHearOfAForgottenRecordAfterATimeout(t *testing.T) {
	t.Parallel()
	whileListing(t, func(t *testing.T, f *seattest.Fleet, n *node.Node) {
		ctx, timeOut := context.WithCancel(t.Context())
		defer timeOut()
		ctx = context.WithValue(ctx, beforeListing{}, func() { timeOut() })
		err := n.Worker().Memory.(*memory.Memories).EraseRecord(ctx, "dev", events.Digest("work"))
		told := slices.ContainsFunc(f.History(events.StreamTurns), func(r events.Recorded) bool {
			e, is := r.Event.(events.TurnRecorded)
			return is && steps.IsTombstone(e)
		})
		if err == nil || !told {
			t.Errorf("the indexes are told: %t; the error is %v", told, err)
		}
	})
}
