package archiver_test

import (
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/eventstest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// harmless lists the fields of archived events that no customer's data gets into. They name seats, nodes and staff, or
// have the fleet's own ids, keyed digests, the company file, programs' versions and the arguments that archive.keep asks for.
var harmless = strings.Fields(`
	Approval.Access Approval.By Approval.Job ArchiveSealed.Chapter ArchiveSealed.Head BackupTaken.Chain CallAttested.Arguments
	CallAttested.Origins CallAttested.Tool CallAttested.Version CallAttested.WorkKey CallRef.Handle CallRef.Run CompanyApplied.Digest CompanyApplied.Document
	CompanyApplied.Name CompanyApplied.Roster CompanyApplied.Seats ErasureCompleted.ID ErasureFound.Counts ErasureFound.ID
	ErasureFound.Seats ErasureFound.Work ErasureRequested.By ErasureRequested.ID ErasureRequested.Subject EstateAnchored.CreatedAt
	EstateAnchored.From EstateAnchored.HeldBy EstateAnchored.MarkerID EstateAnchored.Node HandoffAbandoned.Ender HandoffBody.By
	HandoffBody.Handle IntegrationJudged.Kind Kept.Unknown Lease.ID LeaseClaimed.Local LeaseClaimed.Preferred LeaseClaimed.Saga
	LeaseDeclined.Saga LeaseFenced.By LeaseFenced.Local LeaseReleased.Saga MailboxRegistered.AgentID MailboxRegistered.Handle
	MailboxRetired.AgentID MailboxRetired.Handle MailboxRetired.Saga MailboxRetiring.AgentID MailboxRetiring.Handle
	MailboxRetiring.Saga NodeFacts.Estate NodeFacts.Labels NodeFacts.Posture NodeFacts.Roles NodeReported.Local ParkedBody.By
	ParkedBody.Handle PassFinding.Seat RetirementBody.Handle SeatEstablished.Handle SeatPaused.By SeatPaused.Handle
	SeatProven.Handle SeatResumed.By SeatResumed.Handle SeatUnproven.Handle SenderBlocked.By SenderBlocked.Digest
	SenderUnblocked.By SenderUnblocked.Digest StreamMarked.CreatedAt StreamMarked.Marker TriggerSkipped.Handle
	NodeRemoved.By NodeRemoved.Node NodeEnded.Node NodeEnded.Secret NodeFacts.Witness ChainCancelled.By ChainCancelled.Chain
`)

const customer = "zelda"

// plant writes the customer into every text of v that is not listed as harmless, and returns those fields. Named string
// types are closed sets or the fleet's own names.
func plant(v reflect.Value, field string) (planted []string) {
	switch {
	case slices.Contains(harmless, field):
	case v.Type() == reflect.TypeFor[string]():
		v.SetString(customer)
		return []string{field}
	case v.Kind() == reflect.Struct:
		for f, value := range v.Fields() {
			if f.IsExported() {
				planted = append(planted, plant(value, v.Type().Name()+"."+f.Name)...)
			}
		}
	case v.Kind() == reflect.Pointer && !v.IsNil():
		return plant(v.Elem(), field)
	case v.Kind() == reflect.Map, v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		panic(field + " must be listed as harmless, or get a case in this test")
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return plant(v.Index(0), field)
	}

	return planted
}

func TestEveryArchivedTextIsAccountedFor(t *testing.T) {
	subjects, _ := events.NewSubjects(eventstest.Prefix)
	for name, m := range eventstest.Stored(t, "../../../..") {
		covers := func(filter string) bool {
			matches, _ := path.Match(filter, m.Subject)
			return matches
		}
		if !slices.ContainsFunc(archiver.Archived(subjects), covers) {
			continue
		}

		r, _ := events.Decode(subjects, m)
		e := reflect.New(reflect.TypeOf(r.Event)).Elem()
		e.Set(reflect.ValueOf(r.Event))
		planted := plant(e, "")
		r.Meta.Reason = customer
		w, err := events.Encode(subjects, r.Meta, e.Interface().(events.Event))
		if err != nil {
			t.Errorf("%s with a text in %s: %v", name, planted, err)
			continue
		}

		kept, err := archiver.Withhold(subjects, events.Message{Stream: events.StreamFleet, Subject: w.Subject, Header: w.Header, Data: w.Data})
		if err == nil {
			_, err = events.Decode(subjects, kept)
		}
		if line := string(audit.AppendMessage(nil, kept)); err != nil || strings.Contains(line, customer) {
			t.Errorf("%s: withhold each of %s, or list it as harmless (%v):\n%s", name, planted, err, line)
		}
	}
}

func TestWhatCannotBeReadIsNotCopied(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		event, err := events.Encode(f.conn.Subjects(), events.Meta{ID: "1"}, attestation("x"))
		f.check(err)
		store := func(header events.Header) {
			_, err := f.conn.Stream(events.StreamFleet).Append(t.Context(), events.Write{Subject: event.Subject, Header: header, Data: []byte(customer)})
			f.check(err)
		}
		store(nil)          // a foreign message
		store(event.Header) // a damaged event
		f.call("a")
		f.tick()
		f.expectChapters("a")

		segment, err := archive.Load(t.Context(), f.store, f.key.Trusted(), f.seal().Chapter, 1)
		f.check(err)
		if slices.ContainsFunc(segment.Messages, func(m events.Message) bool { return string(m.Data) == customer }) {
			t.Error("the archive has data that the archiver could not read")
		}

		// An event of a newer build waits for that build.
		newer := maps.Clone(event.Header)
		newer.Set(events.HeaderVersion, "99")
		store(newer)
		expectError(t, f.archiver(f.store).Tick(t.Context()), "not known to this build")
	})
}
