package backup

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/lost"
)

// settlesWithin is how long after its completion mail may still be open in its cursor, as while its reply is being posted.
const settlesWithin = time.Hour

// OpenWork is a mail or a job that is unfinished in the backup, and so goes on after a restore.
type OpenWork struct {
	Seat string
	Mail string // its id, or ""
	Job  string // its id, or ""
	// Calls counts the calls that the archive has for it. It means nothing unless the File has a Sequel.
	Calls int

	work lost.Work
}

// unfinished collects the open work of a backup. It relies on the order of the streams: CURSOR and WORK precede MAIL.
type unfinished struct {
	inboxes   map[string]events.CursorSnapshot // by seat
	completed map[uint64]bool                  // the mail that was completed within settlesWithin, by mailHash
	mail      []*OpenWork
	jobs      map[jobRef]*OpenWork
}

func newUnfinished() unfinished {
	return unfinished{inboxes: map[string]events.CursorSnapshot{}, completed: map[uint64]bool{}, jobs: map[jobRef]*OpenWork{}}
}

func mailHash(handle, id string) uint64 { return maphash.Comparable(mailSeed, [2]string{handle, id}) }

func (u *unfinished) noteEvent(r events.Recorded, end time.Time) {
	switch e := r.Event.(type) {
	case events.CursorEvent:
		if handle, box, cursor := e.Cursor(); box == events.Inbox {
			u.inboxes[handle] = cursor
		}
	case events.TurnCompleted:
		if end.Sub(r.At) < settlesWithin {
			u.completed[mailHash(e.Handle, e.EventID)] = true
		}
	case events.JobRecorded:
		u.noteJob(e)
	default:
	}
}

func (u *unfinished) noteJob(j events.JobRecorded) {
	ref := jobRef{j.Handle, j.ID()}
	if !job.Open(j) {
		delete(u.jobs, ref)
		return
	}

	resume := job.FinishedID(j.ID())
	work := lost.Work{Mail: []string{resume}, Key: events.DigestAll(resume)} // the work key of a resume is attested as it is
	for _, m := range j.Mail {
		work.Mail = append(work.Mail, m.EventIDs...)
	}
	u.jobs[ref] = &OpenWork{Seat: j.Handle, Job: j.ID(), work: work}
}

func (u *unfinished) noteMail(seq uint64, m events.Mail) {
	cursor := u.inboxes[m.Handle]
	_, open := aggregates.OpenMail(cursor.Open, seq)
	settled := seq <= cursor.Read && !open
	if m.Mailbox != events.Inbox || settled || u.completed[mailHash(m.Handle, m.ID)] {
		return
	}

	u.mail = append(u.mail, &OpenWork{Seat: m.Handle, Mail: m.ID, work: lost.Work{Mail: []string{m.ID}}})
}

// list returns the work by seat: its jobs, and then its mail in the order of the inbox.
func (u *unfinished) list() []*OpenWork {
	all := slices.SortedFunc(maps.Values(u.jobs), func(a, b *OpenWork) int { return strings.Compare(a.Job, b.Job) })
	all = append(all, u.mail...)
	slices.SortStableFunc(all, func(a, b *OpenWork) int { return cmp.Compare(a.Seat, b.Seat) })

	return all
}
