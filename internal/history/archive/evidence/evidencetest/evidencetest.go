// Package evidencetest writes the archive of a made-up shop into a folder, event by event.
package evidencetest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// The shop has one seat, and Owner claims it in each chapter's third event.
const (
	Seat                     = "desk"
	Owner events.Incarnation = "node-a:0000000a"

	First  = "20260301T080000Z-00000001" // names for chapters
	Second = "20260302T080000Z-00000002"
)

const company = `company: {name: Shop}
servers: {shop: {url: "https://shop.example/mcp"}}
roles:
  - {handle: ada, kind: human}
  - {handle: desk, supervisor: ada, servers: [shop], approve: [shop__refund], runner: {model: {prompt: Refund.}}}
`

// At returns when the event at a position is stored: that many minutes after 2026-03-01T08:00:00Z.
func At(position int) time.Time { return time.Date(2026, 3, 1, 8, position, 0, 0, time.UTC) }

// An Archive is written one chapter at a time.
type Archive struct {
	Folder, KeyFile string    // what --archive and --key take
	Founded         time.Time // tells the fleet of the next chapter from others

	tb       testing.TB
	store    objectstore.Store
	key      *archive.Key
	draft    archive.Draft // the next segment
	position int
}

// New returns an archive in which the chapter First has begun.
func New(tb testing.TB) *Archive {
	tb.Helper()
	a := &Archive{Folder: tb.TempDir(), KeyFile: filepath.Join(tb.TempDir(), "archive.key.pub"), Founded: At(0), tb: tb, key: archivetest.Key(tb)}
	a.check(os.WriteFile(a.KeyFile, []byte(a.key.Public()), 0o600))
	store, err := objectstore.New(a.Folder, objectstore.S3{})
	a.check(err)
	a.store = store
	a.Begin(First)
	return a
}

func (a *Archive) check(err error) {
	if err != nil {
		a.tb.Fatal(err)
	}
}

// Begin begins a chapter with three events: the stream's marker, the company and the claim.
func (a *Archive) Begin(chapter string) {
	subjects, err := events.NewSubjects("crewlet")
	a.check(err)
	a.draft = archive.Draft{Note: archive.Note{Chapter: chapter, Number: 1}, Subjects: subjects, CreatedAt: a.Founded.Format(time.RFC3339)}
	a.position = 0

	a.Add(events.StreamMarked{Stream: events.StreamFleet, Marker: "m-1", CreatedAt: a.draft.CreatedAt}, a.Revision(1, "archive: {keep: {shop__refund: [eur, order]}}"),
		events.LeaseClaimed{Lease: events.SeatLease(Seat), Epoch: 1, Owner: Owner, TTL: 15000, Protocol: 1})
}

// Revision returns the shop's company, with further keys.
func (a *Archive) Revision(number uint64, keys string) events.CompanyApplied {
	_, applied, err := roster.Pack("company.yaml", []byte(company+keys))
	a.check(err)
	applied.Revision = number
	applied.Level = level.Max
	return applied
}

// Last returns the event that was added last, for a test to change it.
func (a *Archive) Last() *events.Message { return &a.draft.Messages[len(a.draft.Messages)-1] }

// Add adds events of Owner to the next segment.
func (a *Archive) Add(all ...events.Event) { a.AddFrom(Owner, 1, all...) }

// AddFrom adds events of another tenure.
func (a *Archive) AddFrom(source events.Incarnation, epoch uint64, all ...events.Event) {
	for _, e := range all {
		a.position++
		at := At(a.position)
		w, err := events.Encode(a.draft.Subjects, events.Meta{ID: uuid.NewString(), Time: at, Source: source, Epoch: epoch}, e)
		a.check(err)
		a.draft.Messages = append(a.draft.Messages, events.Message{
			Stream: events.StreamFleet, Seq: uint64(a.position), At: at, Subject: w.Subject, Header: w.Header, Data: w.Data,
		})
	}
}

// Renew skips the position of a renewal, which no archive has.
func (a *Archive) Renew() { a.position++ }

// Flush writes the next segment, half a minute after its last event, and returns its head.
func (a *Archive) Flush() (head string) {
	a.draft.Time = At(a.position).Add(30 * time.Second)
	head = archivetest.Create(a.tb, a.store, a.key, a.draft)
	a.draft.Number++
	a.draft.Previous = head
	a.draft.After = uint64(a.position)
	a.draft.Messages = nil
	return head
}

// Remove deletes a segment.
func (a *Archive) Remove(chapter string, number uint64) {
	a.check(a.store.Delete(a.tb.Context(), archive.Name(chapter, number)))
}

// Open returns a reader of the segments so far.
func (a *Archive) Open() *archive.Reader {
	r, err := archive.Open(a.tb.Context(), a.store, a.key.Trusted())
	a.check(err)
	return r
}

// id looks as random as a real one, so that segments compress no better than real ones.
func id(kind string, order int) string {
	return events.Digest(fmt.Sprint(kind, order))[:32]
}

func ref(order int) events.CallRef {
	return events.CallRef{Handle: Seat, Epoch: 1, Owner: Owner, Run: id("run", order), Number: 1}
}

// Refund attests the refund of an order, which ada has approved.
func Refund(order int) events.CallAttested {
	return events.CallAttested{
		CallRef: ref(order), WorkKey: id("work", order), Tool: "shop__refund", Revision: 1,
		Approval:  events.Approval{Job: "job-" + id("job", order), By: "ada", At: At(3), Revision: 1, Access: "decide"},
		Arguments: fmt.Appendf(nil, `{"eur":9,"order":%d}`, order),
	}
}

// Outcome concludes that refund.
func Outcome(order int, outcome events.CallOutcome) events.CallConcluded {
	return events.CallConcluded{CallRef: ref(order), Outcome: outcome}
}
