package backup

import (
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// File is a backup that was found intact, with what a restore must know before it reads the file again.
type File struct {
	Header audit.ExportHeader
	// Audit may have violations. They were in the fleet's log, so they do not make the backup unusable.
	Audit audit.Report
	// ErasedSince lists the erasures that the file given to ForgetFrom has, and the backup lacks.
	ErasedSince []erasure.State
	// ReadsEmail: some seat has a position in an e-mail account.
	ReadsEmail bool
	// Sequel is nil until ReadArchive has succeeded.
	Sequel *Sequel

	keys     Identities
	subjects events.Subjects
	highest  uint64 // epoch
	leases   map[events.Lease]aggregates.Lease
	jobs     map[string]uint64 // the position of each job's newest record, by subject
	mail     mailFilter        // by ledger key
	erased   erasures
	erasures []erasure.State // of customers, as requested

	waiting    map[jobRef]bool // whether each approval waits
	cancelled  map[string]bool // the tokens of chains
	fleetEnd   time.Time       // of the last message of FLEET
	erasureKey finder.Key      // nil if the backup has none

	unfinished unfinished
	states     map[string][]byte // the values of package fleetstate, by name
}

// Verify reads and audits a backup. It refuses one that is damaged or too new with BAD_BACKUP.
func Verify(r io.Reader) (*File, error) { return Identities(nil).Verify(r) }

// Verify is [Verify] for a backup that may be encrypted. The File keeps the keys for the files that it reads later.
func (ids Identities) Verify(r io.Reader) (*File, error) {
	in, err := newReader(r, ids)
	if err != nil {
		return nil, err
	}
	if err := checkHeader(in.Header()); err != nil {
		return nil, err
	}
	subjects, _ := events.NewSubjects(in.Header().Prefix) // the reader has checked it
	f := &File{
		Header: in.Header(), keys: ids, subjects: subjects, highest: in.Header().Backup.Floor, erased: newErasures(subjects),
		leases: map[events.Lease]aggregates.Lease{}, jobs: map[string]uint64{}, waiting: map[jobRef]bool{}, cancelled: map[string]bool{},
		mail: newMailFilter(streamOf(in.Header(), events.StreamMail).Count), unfinished: newUnfinished(), states: map[string][]byte{},
	}
	auditor := audit.New(subjects)
	if err := in.all(func(m events.Message) error {
		auditor.AddLine(in.line, m)
		return f.note(m)
	}); err != nil {
		return nil, err
	}
	f.Audit = auditor.Finish()
	f.Audit.Chain = in.Chain()
	f.erasureKey = f.stateKey(finder.KeyName)

	return f, nil
}

// checkWhole is Verify without the audit, in constant memory.
func checkWhole(r io.Reader) error {
	in, err := newReader(r, nil)
	if err != nil {
		return err
	}
	if err := checkHeader(in.Header()); err != nil {
		return err
	}
	return in.all(func(events.Message) error { return nil })
}

func checkHeader(h audit.ExportHeader) error {
	switch {
	case h.Backup == nil:
		return bad("the file is an export, which has no mail and cannot be restored; backups come from `tenure backup create`")
	case h.Backup.Level > level.Max:
		return bad("the backup has feature level %d, and this build supports %d; use a newer build", h.Backup.Level, level.Max)
	}
	var whole []events.Stream
	for _, s := range h.Streams {
		if _, err := time.Parse(time.RFC3339Nano, s.CreatedAt); s.Stream != streams.Files && (err != nil || s.After > 0 || s.Count == 0) {
			return bad("the file does not have all of %s", s.Stream)
		} else if s.Stream != streams.Files {
			whole = append(whole, s.Stream)
		}
	}
	if len(whole) == 0 || !slices.Equal(whole, streams.At(h.Backup.Level)) {
		return bad("the file has the streams %v, which are not those of feature level %d", whole, h.Backup.Level)
	}
	return nil
}

func (f *File) note(m events.Message) error {
	if m.Stream == events.StreamMail {
		mail, _ := events.DecodeMail(f.subjects, m) // unreadable mail never runs
		f.mail.add(mail.Handle, mail.ID)
		f.unfinished.noteMail(m.Seq, mail)
		return nil
	}
	if m.Stream == events.StreamFleet {
		f.fleetEnd = m.At
	}
	if name, is := strings.CutPrefix(m.Subject, fleetstate.Subject(f.subjects, "")); is {
		f.states[name] = m.Data
	}

	r, err := events.Decode(f.subjects, m)
	if errors.As(err, new(*events.UnknownError)) && streams.Of(m.Stream).Projected {
		return bad("the backup comes from a newer build: %v", err)
	}

	f.unfinished.noteEvent(r, f.fleetEnd)
	f.highest = max(f.highest, r.Meta.Epoch)
	if j, ok := r.Event.(events.JobRecorded); ok {
		f.jobs[m.Subject] = m.Seq
		f.waiting[jobRef{j.Handle, j.ID()}] = j.Kind == events.JobApproval && j.State == events.JobWaiting
	}
	if _, ok := r.Event.(events.ErasureRequested); ok {
		f.erasures = append(f.erasures, erasure.Evolve(erasure.State{}, r))
	}
	if e, ok := r.Event.(events.ChainCancelled); ok {
		f.cancelled[e.Chain] = true
	}
	if _, ok := r.Event.(events.EmailRead); ok {
		f.ReadsEmail = true
	}
	if lease, ok := tenureOf(r.Event); ok && lease.Kind != events.KindPulse { // a restore fences the seats, which then rest on no pulse
		f.leases[lease] = aggregates.EvolveLease(f.leases[lease], m.Seq, r.Event)
	}
	return nil
}

// tenureOf returns the lease whose tenure e begins or ends.
func tenureOf(e events.Event) (events.Lease, bool) {
	switch e := e.(type) {
	case events.LeaseClaimed:
		return e.Lease, true
	case events.LeaseReleased:
		return e.Lease, true
	case events.LeaseFenced:
		return e.Lease, true
	default:
		return events.Lease{}, false
	}
}
