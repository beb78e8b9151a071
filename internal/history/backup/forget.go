package backup

import (
	"io"
	"maps"
	"math"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// erasures are the memory rows that tombstones erase.
type erasures struct {
	subjects events.Subjects
	below    map[string]uint64  // by subject: the versions below this position are erased
	blobs    blob.Selection     // of erased turns
	records  map[[2]string]bool // of the turns that wrote erased rows, by seat and events.TurnToken
}

// allVersions erases every version of a row.
const allVersions = math.MaxUint64

func newErasures(s events.Subjects) erasures {
	return erasures{s, map[string]uint64{}, blob.Selection{}, map[[2]string]bool{}}
}

// note erases the rows that m names, if it is a tombstone.
func (e erasures) note(m events.Message, below uint64) {
	if gone, ok := decode[events.RowForgotten](e.subjects, m); ok {
		for _, id := range gone.Rows() {
			subject := e.subjects.MemoryRow(gone.Handle, id)
			e.below[subject] = max(e.below[subject], below)
		}
	}
}

// noteTurn erases the session and the attachments of a turn.
func (e erasures) noteTurn(turn events.EpisodeRecorded) {
	for _, g := range session.GroupsOf(turn) {
		e.blobs.Add(g)
	}
	for _, id := range turn.EventIDs {
		e.blobs.AddID(blob.Attachments, turn.Handle, id)
	}
}

// filter passes m on, unless it is erased. A pack of vectors loses those of erased rows.
func (e erasures) filter(m events.Message, next func(events.Message) error) error {
	if m.Stream == events.StreamBlobs && e.blobs.Has(e.subjects, m.Subject) {
		return nil
	}
	if m.Stream == events.StreamTurns && len(e.records) > 0 {
		if t := strings.Split(m.Subject, "."); len(t) >= 6 && e.records[[2]string{t[2], t[4]}] {
			return nil
		}
	}
	if m.Stream != events.StreamMemories || len(e.below) == 0 {
		return next(m)
	}
	siblings := m.Subject[:strings.LastIndexByte(m.Subject, '.')+1] + "*" // the parts of a job
	if m.Seq < max(e.below[m.Subject], e.below[siblings]) {
		return nil
	}
	pack, _ := decode[events.VectorsKept](e.subjects, m)
	before := len(pack.Vectors)
	maps.DeleteFunc(pack.Vectors, func(id events.RowID, v events.RowVector) bool {
		return v.Of < e.below[e.subjects.MemoryRow(pack.Handle, id)]
	})
	if len(pack.Vectors) == before {
		return next(m)
	}
	return rewrite(e.subjects, m, pack, next)
}

// ForgetFrom makes a restore omit the rows that a later export or backup shows to have been forgotten since.
// It reads the backup again, to find what belongs to forgotten turns.
func (f *File) ForgetFrom(export, backup io.Reader) error {
	in, err := newReader(export, f.keys)
	if err != nil {
		return err
	}
	ours, theirs := streamOf(f.Header, events.StreamMemories), streamOf(in.Header(), events.StreamMemories)
	switch {
	case in.Header().Prefix != f.Header.Prefix:
		return errcode.New(errcode.OtherPrefix, "it has the stream prefix %q, and the backup has %q", in.Header().Prefix, f.Header.Prefix)
	case theirs.CreatedAt != ours.CreatedAt || theirs.After > ours.Last:
		return bad("it does not have the memories of the backup's fleet; name a whole export or a later backup of that fleet")
	}
	if err := in.all(func(m events.Message) error {
		f.noteLater(m)
		// Positions tell what is later, unless the export is of a fleet that was itself restored.
		if m.Stream == events.StreamMemories && (m.Seq > ours.Last || m.At.After(f.Header.Backup.TakenAt)) {
			f.erased.note(m, allVersions)
		}
		return nil
	}); err != nil || len(f.erased.below) == 0 {
		return err
	}
	return f.forgetTurns(backup)
}

// forgetTurns erases the records, ended jobs, sessions and attachments of forgotten turns, as `memory forget` did.
func (f *File) forgetTurns(backup io.Reader) error {
	in, err := newReader(backup, f.keys)
	if err != nil {
		return err
	}
	mail, jobs := map[string][]string{}, map[string][]*job.Record{} // by seat
	err = in.all(func(m events.Message) error {
		if m.Stream != events.StreamMemories {
			return nil
		}
		r, _ := events.Decode(f.subjects, m)
		if e, is := r.Event.(events.MemoryEvent); is && f.erased.below[m.Subject] > 0 {
			for _, workKey := range (knowledge.Row{Event: e}).WrittenIn() {
				f.erased.records[[2]string{e.Row().Handle, events.TurnToken(workKey)}] = true
			}
		}
		switch e := r.Event.(type) {
		case events.EpisodeRecorded:
			if f.erased.below[m.Subject] > 0 {
				mail[e.Handle] = append(mail[e.Handle], e.EventIDs...)
				f.erased.noteTurn(e)
			}
		case job.Record:
			if e.State == events.JobEnded && len(job.Owed(e)) == 0 {
				jobs[e.Handle] = append(jobs[e.Handle], &job.Record{Key: e.Key, Mail: e.Mail})
			}
		default:
		}
		return nil
	})
	for handle, ids := range mail {
		for _, j := range job.OfMail(jobs[handle], ids) {
			f.erased.below[f.subjects.Job(handle, j.Key)] = allVersions
			f.erased.below[f.subjects.JobPart(handle, j.Key, "*")] = allVersions
		}
	}
	return err
}
