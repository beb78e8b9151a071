package backup

import (
	"cmp"
	"hash/maphash"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// settlesWithin is how long after its completion mail may still be open in its cursor, as while its reply is being posted.
const settlesWithin = time.Hour

// OpenWork is a mail or a job that is unfinished in the backup, and so goes on after a restore.
type OpenWork struct {
	Seat string `json:"seat"`
	Mail string `json:"mail,omitempty"` // its id
	Job  string `json:"job,omitempty"`  // its id
}

// unfinished collects the open work of a backup. It relies on the order of the streams: CURSOR and WORK precede MAIL.
type unfinished struct {
	inboxes   map[string]events.CursorSnapshot // by seat
	completed map[uint64]bool                  // the mail that was completed within settlesWithin, by mailHash
	mail      []OpenWork
	jobs      map[jobRef]bool // whether each is open
}

func newUnfinished() unfinished {
	return unfinished{inboxes: map[string]events.CursorSnapshot{}, completed: map[uint64]bool{}, jobs: map[jobRef]bool{}}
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
		u.jobs[jobRef{e.Handle, e.ID()}] = job.Open(e)
	default:
	}
}

func (u *unfinished) noteMail(seq uint64, m events.Mail) {
	cursor := u.inboxes[m.Handle]
	_, open := aggregates.OpenMail(cursor.Open, seq)
	settled := seq <= cursor.Read && !open
	if m.Mailbox != events.Inbox || settled || u.completed[mailHash(m.Handle, m.ID)] {
		return
	}

	u.mail = append(u.mail, OpenWork{Seat: m.Handle, Mail: m.ID})
}

// list returns the work by seat: its mail in the order of the inbox, and then its jobs. It is never nil.
func (u *unfinished) list() []OpenWork {
	all := append([]OpenWork{}, u.mail...)
	for ref, open := range u.jobs {
		if open {
			all = append(all, OpenWork{Seat: ref.seat, Job: ref.id})
		}
	}
	slices.SortStableFunc(all, func(a, b OpenWork) int { return cmp.Or(cmp.Compare(a.Seat, b.Seat), cmp.Compare(a.Job, b.Job)) })

	return all
}
