package backup

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

// settlesWithin is how long after its completion mail may still be open in its cursor, as while its reply is being posted.
const settlesWithin = time.Hour

// OpenWork is a mail or a job that is unfinished in the backup.
type OpenWork struct {
	Seat string `json:"seat"`
	Mail string `json:"mail,omitempty"` // its id
	Job  string `json:"job,omitempty"`  // its id
	// Parked says that it goes on only if a person replays the mail, or retries the job.
	Parked bool `json:"parked"`
}

// openWork is OpenWork with what decides whether it is parked.
type openWork struct {
	OpenWork
	replyTo string
}

// unfinished collects the open work of a backup. It relies on the order of the streams: CURSOR and WORK precede MAIL.
type unfinished struct {
	inboxes   map[string]events.CursorSnapshot // by seat
	completed map[uint64]bool                  // the mail that was completed within settlesWithin, by mailHash
	mail      map[uint64]openWork              // by position
	jobs      map[jobRef]openWork
}

func newUnfinished() unfinished {
	return unfinished{inboxes: map[string]events.CursorSnapshot{}, completed: map[uint64]bool{}, mail: map[uint64]openWork{}, jobs: map[jobRef]openWork{}}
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
		ref := jobRef{e.Handle, e.ID()}
		delete(u.jobs, ref)
		if job.Open(e) {
			u.jobs[ref] = openWork{OpenWork{Seat: e.Handle, Job: e.ID()}, e.Baggage.ReplyTo}
		}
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

	u.mail[seq] = openWork{OpenWork{Seat: m.Handle, Mail: m.ID}, m.Baggage.ReplyTo}
}

// Open returns the work by seat: its mail in the order of the inbox, and then its jobs. It is never nil.
func (p *Plan) Open() []OpenWork {
	u := p.file.unfinished
	all := []OpenWork{}
	add := func(w openWork) {
		w.Parked = p.parks(w.replyTo)
		all = append(all, w.OpenWork)
	}
	for _, seq := range slices.Sorted(maps.Keys(u.mail)) {
		add(u.mail[seq])
	}
	for _, w := range u.jobs {
		add(w)
	}
	slices.SortStableFunc(all, func(a, b OpenWork) int { return cmp.Or(cmp.Compare(a.Seat, b.Seat), cmp.Compare(a.Job, b.Job)) })

	return all
}

// outlived reports whether the old fleet may have worked after the backup.
func (p *Plan) outlived() bool { return p.StoppedAt.After(p.TakenAt) }

// parks reports whether the old fleet may have done work with that reply address, and nothing would keep it from being repeated. The
// archive does that for calls, if it is whole, reaches the backup, and the backup has a place for them. It does not know what a coding
// agent has done for an issue.
func (p *Plan) parks(replyTo string) bool {
	q := p.file.Sequel
	knowsCalls := q != nil && len(q.Damages) == 0 && !q.Through.Before(p.TakenAt) && p.file.Header.Backup.Level >= level.Three

	return p.outlived() && (!knowsCalls || strings.HasPrefix(replyTo, "repository:"))
}

// markMail has the holder of its seat park mail. The mark stays through further backups, until a person replays the mail.
func (p *Plan) markMail(m events.Message, add func(events.Message) error) error {
	if w, open := p.file.unfinished.mail[m.Seq]; open && p.parks(w.replyTo) {
		marked := events.Header{}
		maps.Copy(marked, m.Header)
		marked.Set(events.HeaderRestored, "true")
		m.Header = marked
	}

	return add(m)
}
