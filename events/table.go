package events

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events/level"
)

// NameStreamMarked is the one wire name that readers look for before they decode.
const NameStreamMarked = "stream-marked"

// row describes the events of one wire name.
type row struct {
	name    string // never derived from a Go type, and never reused once it is retired
	version int    // of the payload; earlier ones are read, too
	stream  Stream // "" for any
	subject string // a form of the grammar in subject.go; its braces name fields of the event
	event   Event  // what every such event has in common: its type, and the kind of its lease
}

// table has every event that this build writes and reads. A new one takes its type with
// validate, a row here, an example of it in examples_test.go, a case in projections.Apply
// and in audit's judge, and a line in events/level/features.txt and in docs/reference/events.md.
// Tests tell what is missing.
var table = []row{
	{"seat-claimed", 1, StreamFleet, atTenure, LeaseClaimed{Lease: Lease{Kind: KindSeat}}},
	{"seat-renewed", 1, StreamFleet, atRenewal, LeaseRenewed{Lease: Lease{Kind: KindSeat}}},
	{"seat-released", 1, StreamFleet, atTenure, LeaseReleased{Lease: Lease{Kind: KindSeat}}},
	{"seat-fenced", 1, StreamFleet, atTenure, LeaseFenced{Lease: Lease{Kind: KindSeat}}},
	{"seat-declined", 1, StreamFleet, atTenure, LeaseDeclined{Lease: Lease{Kind: KindSeat}}},
	{"node-claimed", 1, StreamFleet, atTenure, LeaseClaimed{Lease: Lease{Kind: KindNode}}},
	{"node-renewed", 1, StreamFleet, atRenewal, LeaseRenewed{Lease: Lease{Kind: KindNode}}},
	{"node-released", 1, StreamFleet, atTenure, LeaseReleased{Lease: Lease{Kind: KindNode}}},
	{"node-fenced", 1, StreamFleet, atTenure, LeaseFenced{Lease: Lease{Kind: KindNode}}},
	{"node-reported", 1, StreamFleet, atTenure, NodeReported{Lease: Lease{Kind: KindNode}}},
	{"worker-claimed", 1, StreamFleet, atTenure, LeaseClaimed{Lease: Lease{Kind: KindWorker}}},
	{"worker-renewed", 1, StreamFleet, atRenewal, LeaseRenewed{Lease: Lease{Kind: KindWorker}}},
	{"worker-released", 1, StreamFleet, atTenure, LeaseReleased{Lease: Lease{Kind: KindWorker}}},
	{"worker-fenced", 1, StreamFleet, atTenure, LeaseFenced{Lease: Lease{Kind: KindWorker}}},
	{"pulse-claimed", 1, StreamFleet, atTenure, LeaseClaimed{Lease: Lease{Kind: KindPulse}}},
	{"pulse-renewed", 1, StreamFleet, atRenewal, LeaseRenewed{Lease: Lease{Kind: KindPulse}}},
	{"pulse-released", 1, StreamFleet, atTenure, LeaseReleased{Lease: Lease{Kind: KindPulse}}},
	{"pulse-revoked", 1, StreamFleet, atTenure, PulseRevoked{Lease: Lease{Kind: KindPulse}}},

	{"seat-established", 1, StreamFleet, atHost, SeatEstablished{}},
	{"seat-paused", 1, StreamFleet, atHost, SeatPaused{}},
	{"seat-resumed", 1, StreamFleet, atHost, SeatResumed{}},
	{"seat-unproven", 1, StreamFleet, atHost, SeatUnproven{}},
	{"seat-proven", 1, StreamFleet, atHost, SeatProven{}},
	{"turn-trigger-skipped", 1, StreamFleet, atHost, TriggerSkipped{}},
	{"schedule-fired", 1, StreamFleet, atSchedule, ScheduleFired{}},
	{"email-read", 1, StreamFleet, atEmail, EmailRead{}},
	{"notices-recorded", 1, StreamFleet, atNotices, NoticesRecorded{}},
	{"erasure-requested", 1, StreamFleet, atErasure, ErasureRequested{}},
	{"erasure-found", 1, StreamFleet, atErasure, ErasureFound{}},
	{"erasure-completed", 1, StreamFleet, atErasure, ErasureCompleted{}},
	{"sender-blocked", 1, StreamFleet, atBlock, SenderBlocked{}},
	{"sender-unblocked", 1, StreamFleet, atBlock, SenderUnblocked{}},
	{"chain-cancelled", 1, StreamFleet, atCancel, ChainCancelled{}},
	{"node-removed", 1, StreamFleet, atRemoval, NodeRemoved{}},
	{"node-ended", 1, StreamFleet, atEnding, NodeEnded{}},

	{"handoff-requested", 1, StreamFleet, atHandoff, HandoffRequested{}},
	{"handoff-warmed", 1, StreamFleet, atHandoff, HandoffWarmed{}},
	{"handoff-quiesced", 1, StreamFleet, atHandoff, HandoffQuiesced{}},
	{"handoff-flushed", 1, StreamFleet, atHandoff, HandoffFlushed{}},
	{"handoff-released", 1, StreamFleet, atHandoff, HandoffReleased{}},
	{"handoff-completed", 1, StreamFleet, atHandoff, HandoffCompleted{}},
	{"handoff-declined", 1, StreamFleet, atHandoff, HandoffDeclined{}},
	{"handoff-abandoned", 1, StreamFleet, atHandoff, HandoffAbandoned{}},

	{"mailbox-registered", 1, StreamFleet, atMailbox, MailboxRegistered{}},
	{"mailbox-retiring", 1, StreamFleet, atMailbox, MailboxRetiring{}},
	{"mailbox-retired", 1, StreamFleet, atMailbox, MailboxRetired{}},
	{"mailbox-absent", 1, StreamFleet, atRetirement, MailboxAbsent{}},
	{"mailbox-returned", 1, StreamFleet, atRetirement, MailboxReturned{}},
	{"retirement-ticked", 1, StreamFleet, atRetirement, RetirementTicked{}},
	{"retirement-marked", 1, StreamFleet, atRetirement, RetirementMarked{}},
	{"retirement-resumed", 1, StreamFleet, atRetirement, RetirementResumed{}},
	{"retirement-unmarked", 1, StreamFleet, atRetirement, RetirementUnmarked{}},
	{"retirement-taken-over", 1, StreamFleet, atRetirement, RetirementTakenOver{}},
	{"retirement-runs-ended", 1, StreamFleet, atRetirement, RetirementRunsEnded{}},
	{"retirement-purged", 1, StreamFleet, atRetirement, RetirementPurged{}},
	{"retirement-completed", 1, StreamFleet, atRetirement, RetirementCompleted{}},

	{"company-applied", level.Max, StreamFleet, atCompany, CompanyApplied{}},
	{"integration-judged", 1, StreamFleet, atIntegration, IntegrationJudged{}},
	{"backup-taken", 1, StreamFleet, atBackup, BackupTaken{}},
	{"call-attested", 1, StreamFleet, atAttestation, CallAttested{}},
	{"call-concluded", 1, StreamFleet, atAttestation, CallConcluded{}},
	{"archive-sealed", 1, StreamFleet, atArchive, ArchiveSealed{}},
	{"mail-replayed", 1, StreamFleet, atParked, MailReplayed{}},
	{"mail-returned", 1, StreamFleet, atParked, MailReturned{}},
	{"mail-dropped", 1, StreamFleet, atParked, MailDropped{}},

	{"cursor-created", 1, StreamCursor, atCursor, CursorCreated{}},
	{"cursor-opened", 1, StreamCursor, atCursor, CursorOpened{}},
	{"cursor-attempted", 1, StreamCursor, atCursor, CursorAttempted{}},
	{"cursor-settled", 1, StreamCursor, atCursor, CursorSettled{}},
	{"cursor-held", 1, StreamCursor, atCursor, CursorHeld{}},
	{"cursor-freed", 1, StreamCursor, atCursor, CursorFreed{}},
	{"cursor-retired", 1, StreamCursor, atCursor, CursorRetired{}},
	{"turn-completed", 1, StreamWork, atWork, TurnCompleted{}},
	{"reply-attempted", 1, StreamWork, atReply, ReplyAttempted{}},
	{"reply-posted", 1, StreamWork, atReply, ReplyPosted{}},
	{"mail-parked", 1, StreamDead, atDead, MailParked{}},

	{"memory-opened", 1, StreamMemories, atMemoryTenure, MemoryOpened{}},
	{"memory-trimmed", 1, StreamMemories, atMemoryTrim, MemoryTrimmed{}},
	{"note-kept", 1, StreamMemories, atNote, NoteKept{}},
	{"episode-recorded", 1, StreamMemories, atEpisode, EpisodeRecorded{}},
	{"person-learned", 1, StreamMemories, atPerson, PersonLearned{}},
	{"skill-learned", 1, StreamMemories, atSkill, SkillLearned{}},
	{"seat-introduced", 1, StreamMemories, atOnboarding, SeatIntroduced{}},
	{"rows-used", 1, StreamMemories, atUse, RowsUsed{}},
	{"vectors-kept", 1, StreamMemories, atVector, VectorsKept{}},
	{"call-begun", 1, StreamMemories, atCall, CallBegun{}},
	{"call-returned", 1, StreamMemories, atCall, CallReturned{}},
	{"total-counted", 1, StreamMemories, atTotal, TotalCounted{}},
	{"row-forgotten", 1, StreamMemories, atRow, RowForgotten{}},

	{"usage-charged", 1, StreamUsage, atCharge, UsageCharged{}},
	{"charges-grouped", 1, StreamUsage, atCharge, ChargesGrouped{}},
	{"chain-extended", 1, StreamUsage, atChain, ChainExtended{}},
	{"job-recorded", 1, StreamMemories, atJob, JobRecorded{}},
	{"job-part-stored", 1, StreamMemories, atJobPart, JobPartStored{}},

	{"turn-recorded", 1, StreamTurns, atTurn, TurnRecorded{}},
	{"exchange-kept", 1, StreamTurns, atExchange, ExchangeKept{}},
	{"launch-recorded", 1, StreamTurns, atLaunch, LaunchRecorded{}},

	{"task-recorded", 1, StreamEstate, atRecord, EstateRecord{Kind: EstateTask}},
	{"page-recorded", 1, StreamEstate, atRecord, EstateRecord{Kind: EstatePage}},
	{"file-recorded", 1, StreamEstate, atRecord, EstateRecord{Kind: EstateFile}},
	{"copy-recorded", 1, StreamEstate, atRecord, EstateRecord{Kind: EstateNode}},
	{"record-embedded", 1, StreamVectors, atRecordVector, RecordEmbedded{}},
	{"estate-anchored", 1, StreamFleet, atAnchor, EstateAnchored{}},
	{"objects-collected", 1, StreamFleet, atCollection, ObjectsCollected{}},

	{NameStreamMarked, 1, "", "", StreamMarked{}}, // see Subjects.Marker
}

// entry is a row with the places of the fields that its subject names.
type entry struct {
	row
	fields []field
}

// digested is an event whose subject has a digest of its payload.
type digested interface{ digest() string }

// field is a field of an event that its subject has and its payload leaves out.
type field struct {
	name  string
	index []int  // nil for the digest, which the payload says, too
	fixed string // what it is in every event of this name; "" when that differs
}

var byName, byType = index(table)

func index(rows []row) (map[string]*entry, map[reflect.Type][]*entry) {
	names, types := make(map[string]*entry, len(rows)), map[reflect.Type][]*entry{}
	for _, r := range rows {
		of := reflect.TypeOf(r.event)
		e := &entry{row: r}
		for part := range strings.SplitSeq(r.subject, "{") {
			if name, _, named := strings.Cut(part, "}"); named {
				e.fields = append(e.fields, fieldOf(r, name))
			}
		}
		names[r.name] = e
		types[of] = append(types[of], e)
	}
	return names, types
}

func fieldOf(r row, name string) field {
	if name == "digest" {
		return field{name: name}
	}
	of := reflect.TypeOf(r.event)
	in, found := of.FieldByName(name)
	if lease, leased := of.FieldByName("Lease"); !found && leased {
		in, found = lease.Type.FieldByName(name)
		in.Index = slices.Concat(lease.Index, in.Index)
	}
	if !found {
		panic(fmt.Sprintf("events: the subject of %s names %s, which %s has no field for", r.name, name, of))
	}
	return field{name, in.Index, reflect.ValueOf(r.event).FieldByIndex(in.Index).String()}
}

// takes says whether the field can be that token of a subject.
func (f field) takes(token string) bool {
	switch {
	case f.fixed != "":
		return token == f.fixed
	case f.name == "Mailbox":
		return slices.Contains(Mailboxes[:], Mailbox(token))
	case f.name == "Key", f.index == nil:
		return token != ""
	default:
		return validToken(token)
	}
}

// entryOf finds the row of e, nil when the table has none.
func entryOf(e Event) *entry {
	rows := byType[reflect.TypeOf(e)]
	for _, r := range rows {
		if len(rows) == 1 || r.fits(e) {
			return r
		}
	}
	return nil
}

// fits tells the rows of one type apart, which are about leases of different kinds.
func (r *entry) fits(e Event) bool {
	for _, f := range r.fields {
		if f.fixed != "" && reflect.ValueOf(e).FieldByIndex(f.index).String() != f.fixed {
			return false
		}
	}
	return true
}

// subjectOf returns the subject under which e is stored.
func (s Subjects) subjectOf(e Event) (string, error) {
	if m, ok := e.(StreamMarked); ok {
		return s.Marker(m.Stream, m.Marker), nil
	}
	r := entryOf(e)
	if r == nil {
		return "", fmt.Errorf("%T has no row in the table of events", e)
	}
	var tokens [maxBraces]string
	for i, f := range r.fields {
		if f.index == nil {
			tokens[i] = e.(digested).digest()
		} else {
			tokens[i] = reflect.ValueOf(e).FieldByIndex(f.index).String()
		}
		if !f.takes(tokens[i]) {
			return "", fmt.Errorf("%s cannot be %q", f.name, tokens[i])
		}
	}
	return s.at(r.subject, tokens[:len(r.fields)]...), nil
}

// place sets the fields of an event that its subject has.
func (r *entry) place(s Subjects, subject string, event reflect.Value) error {
	tokens, ok := s.tokens(r.subject, subject)
	if r.name == NameStreamMarked {
		ok = s.marks(subject)
	}
	for i, f := range r.fields {
		ok = ok && f.takes(tokens[i])
		if ok && f.index != nil {
			event.FieldByIndex(f.index).SetString(tokens[i])
		}
	}
	if !ok {
		return fmt.Errorf("a %s does not belong under this subject, but under %s", r.name, s.at(r.subject))
	}
	return nil
}

// Names lists the wire names that this build reads and writes, sorted.
func Names() []string { return slices.Sorted(maps.Keys(byName)) }

// Vocabulary counts the names that this build reads, with their versions. A newer build has a larger
// vocabulary as soon as it writes what this one cannot read.
func Vocabulary() (size int) {
	for _, e := range byName {
		size += e.version
	}
	return size
}

// StreamOf returns the stream that has the events of a name. It returns "" for an unknown name, and for
// events that any stream can have.
func StreamOf(name string) Stream {
	if r := byName[name]; r != nil {
		return r.stream
	}
	return ""
}

// Name returns the event's wire name, "" if it has none.
func Name(e Event) string {
	if r := entryOf(e); r != nil {
		return r.name
	}
	return ""
}

// Home returns the stream that has events like e; "" when any may have them.
func Home(e Event) Stream {
	if r := entryOf(e); r != nil {
		return r.stream
	}
	return ""
}
