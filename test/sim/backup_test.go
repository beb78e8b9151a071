package sim_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

// timeline has the messages of all streams in the order in which they were stored, which no node can know.
type timeline struct {
	mu  sync.Mutex
	all []events.Message
}

func (l *timeline) add(m events.Message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, m)
}

// until returns what was stored before that position of MAIL.
func (l *timeline) until(marker uint64) []events.Message {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all[:slices.IndexFunc(l.all, func(m events.Message) bool { return m.Stream == events.StreamMail && m.Seq == marker })]
}

// planBackup has some node take a backup at some time. Faults may make it fail, but never make it wrong.
func (w *world) planBackup() {
	draw := drawFor(w.script.Seed, "backup")
	w.after(time.Duration(draw.Float64()*float64(w.script.For)), func() {
		ids := slices.Sorted(maps.Keys(w.nodes))
		p := w.nodes[ids[draw.IntN(len(ids))]]
		if p.Up() == nil || !p.running() || p.old {
			return
		}
		w.acts.Go(func() {
			ctx, cancel := context.WithTimeout(w.ctx, restFor)
			defer cancel()
			var file bytes.Buffer
			err := p.Up().Backup(ctx, &file, "sim")
			if w.answered("backup", err); err == nil {
				w.checkBackup(file.Bytes())
			}
		})
	})
}

type position struct {
	stream events.Stream
	seq    uint64
}

// checkBackup compares a backup with what a power cut at MAIL's marker would have left.
func (w *world) checkBackup(file []byte) {
	f, err := backup.Verify(bytes.NewReader(file))
	if err != nil {
		w.fault("backup: %v", err)
		return
	}
	for _, v := range f.Audit.Violations {
		w.fault("audit of the backup: %v", v)
	}
	has, last := map[position]bool{}, map[events.Stream]uint64{}
	text, _ := gzip.NewReader(bytes.NewReader(file))
	in, _ := audit.NewReader(text)
	for e, err := in.Next(); err == nil; e, err = in.Next() {
		has[position{e.Message.Stream, e.Message.Seq}], last[e.Message.Stream] = true, e.Message.Seq
	}
	// The highest watermark of each mail subject, not the newest: a cursor that a foreign message replaced starts at 0.
	settled := map[string]uint64{}
	for _, m := range slices.Backward(w.timeline.until(last[events.StreamMail])) {
		kind := m.Header.Get(events.HeaderType)
		if kind == events.NameStreamMarked || strings.HasSuffix(kind, "-renewed") || m.Foreign() {
			continue
		}
		needed := m.Seq > last[m.Stream] || m.Stream == events.StreamWork
		r, _ := events.Decode(w.f.Subjects, m)
		if e, ok := r.Event.(events.CursorEvent); ok {
			handle, box, now := e.Cursor()
			subject := w.f.Subjects.Mail(handle, box)
			settled[subject] = max(settled[subject], now.Watermark())
		}
		if m.Stream == events.StreamMail { // only a later cursor can have settled it
			needed = m.Seq > settled[m.Subject]
		}
		_, erased := w.erased.Load(position{m.Stream, m.Seq})
		if needed && !erased && !has[position{m.Stream, m.Seq}] {
			w.fault("the backup lacks %s at %s sequence %d (%s)", kind, m.Stream, m.Seq, m.Subject)
		}
	}
}
