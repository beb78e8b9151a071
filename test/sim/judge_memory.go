package sim

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Knew is what a turn was told of its seat's notes and skills when it began, or one change of them that
// its agent was told is stored.
type Knew struct {
	Seat  string
	Epoch uint64
	Owner events.Incarnation
	// Rows says what each row says, "" for one that is forgotten.
	Rows   map[events.RowID]string
	Stored bool // it is a change; else Rows are all that there were
	At     time.Time
}

// memory is what the log has of a seat's memory.
type memory struct {
	opened map[uint64]uint64 // where each epoch took it over first
	rows   map[events.RowID][]version
	erased map[uint64]bool // by position
}

// version is what a row says from a position on.
type version struct {
	seq   uint64
	epoch uint64
	text  string
	told  time.Time // when its writer's agent was told that it is stored; zero if it was not
	at    time.Time
}

// Remembers takes in what a turn knew, or stored.
func (j *Judge) Remembers(k Knew) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.knew = append(j.knew, k)
}

func (j *Judge) memoryOf(seat string) *memory {
	m := j.memories[seat]
	if m == nil {
		m = &memory{opened: map[uint64]uint64{}, rows: map[events.RowID][]version{}, erased: map[uint64]bool{}}
		j.memories[seat] = m
	}
	return m
}

// remembered takes in an event of a seat's memory.
func (j *Judge) remembered(r events.Recorded, at time.Time) {
	v := version{seq: r.Seq, epoch: r.Meta.Epoch, at: at}
	switch e := r.Event.(type) {
	case events.MemoryOpened:
		if m := j.memoryOf(e.Handle); m.opened[e.Epoch] == 0 {
			m.opened[e.Epoch] = r.Seq
		}
		j.tookOver(takeover{e.Handle, e.Epoch, "memory"}, at)
		return
	case events.EpisodeRecorded:
		work := letter{e.Handle, e.Key}
		if j.episodes[work] && !j.erased.episodes[work] {
			j.fault("at %s %s remembered work %s of %s a second time", clockOf(at), r.Meta.Source, e.Origin.WorkKey, e.Handle)
		}
		j.episodes[work] = true
		return
	case events.NoteKept:
		v.text = e.Text
	case events.SkillLearned:
		v.text = e.Body
	case events.RowForgotten:
	default:
		return
	}
	row := r.Event.(events.MemoryEvent)
	m, id := j.memoryOf(row.Row().Handle), events.IDOf(row)
	m.rows[id] = append(m.rows[id], v)
}

// recalled judges that a holder knew what was acknowledged before, and nothing that was forgotten: of
// each row the version that was stored when it took the memory over, or the newest one that its own agent
// stored. What was written later may still be on its way.
func (j *Judge) recalled(k Knew) {
	m := j.memoryOf(k.Seat)
	opened := m.opened[k.Epoch]
	if opened == 0 {
		j.fault("at %s a turn of %s began under epoch %d of %s, which had not taken the memory over", clockOf(k.At), k.Seat, k.Epoch, k.Owner)
		return
	}
	for id, versions := range m.rows {
		may := []string{""}
		for _, v := range versions {
			certain := v.seq < opened || v.epoch == k.Epoch && !v.told.IsZero() && v.told.Before(k.At)
			if m.erased[v.seq] { // the row has an earlier version again, or none
				may = append(may, "")
			} else if certain {
				may = may[:0]
			}
			if !v.at.After(k.At) {
				may = append(may, v.text)
			}
		}
		if !slices.Contains(may, k.Rows[id]) {
			j.fault("at %s epoch %d of %s knew %q of %s on %s, want one of %q", clockOf(k.At), k.Epoch, k.Owner, k.Rows[id], id, k.Seat, may)
		}
	}
}

// stored judges that a change which was acknowledged is in the log.
func (j *Judge) stored(k Knew) {
	m := j.memoryOf(k.Seat)
	for id, text := range k.Rows {
		versions := m.rows[id]
		i := len(versions) - 1
		for i >= 0 && (versions[i].epoch != k.Epoch || versions[i].text != text || versions[i].at.After(k.At)) {
			i--
		}
		if i < 0 {
			j.fault("at %s epoch %d of %s was told that %q is stored as %s of %s, and the log does not have it", clockOf(k.At), k.Epoch, k.Owner, text, id, k.Seat)
			continue
		}
		if versions[i].told.IsZero() {
			versions[i].told = k.At
		}
	}
}

// forgotten judges that each piece of work that is done is remembered, unless its node said that it
// could not be.
func (j *Judge) forgotten() {
	for l, work := range j.works {
		if j.cancelled.has(j.cancelled.stopped[l]...) { // it may have had no turn
			continue
		}
		if !j.episodes[letter{l.seat, events.RowKey(work)}] && !j.excused[Forgotten+" "+l.seat+" "+l.id] && !j.erased.has(l) {
			j.fault("mail %s to %s is done, and the seat does not remember it", l.id, l.seat)
		}
	}
}
