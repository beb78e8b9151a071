package estate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/projections"
)

const (
	keyCheckpoint = "checkpoint"
	keyRecords    = "record/"
	scanSize      = 256
)

// checkpoint says how far a copy has read, and in which stream.
type checkpoint struct {
	Generation uint64 `json:"generation"` // 0 for an empty copy
	CreatedAt  string `json:"created_at"`
	Position   uint64 `json:"position"`
	EventID    string `json:"event_id"`
	MarkerSeq  uint64 `json:"marker_seq"`
	MarkerID   string `json:"marker_id"`
	Complete   bool   `json:"complete"` // it has reached the head once
}

// row is a record on disk.
type row struct {
	Kind     string         `json:"kind"`
	Position uint64         `json:"position"`
	Record   records.Record `json:"record"`
}

func rowKey(k records.Key) string { return keyRecords + k.Kind + "/" + k.ID }

func decodeRow(data []byte) (w row, err error) {
	err = json.Unmarshal(data, &w)
	w.Record.Kind = w.Kind
	return w, err
}

// scan calls fn with all rows, a page at a time.
func scan(ctx context.Context, disk Disk, fn func([]row) error) error {
	for after := ""; ctx.Err() == nil; {
		page, err := disk.Scan(keyRecords, after, scanSize)
		if err != nil || len(page) == 0 {
			return err
		}
		rows := make([]row, len(page))
		for i, stored := range page {
			if rows[i], err = decodeRow(stored.Row); err != nil {
				return err
			}
		}
		if err := fn(rows); err != nil {
			return err
		}
		after = page[len(page)-1].Key
	}
	return ctx.Err()
}

// open opens the disk, unless it is open, and catalogs its rows.
func (r *replica) open(ctx context.Context) error {
	if r.disk != nil {
		return nil
	}
	disk, err := r.OpenDisk(ctx)
	if err != nil {
		return err
	}
	var cp checkpoint
	data, found, err := disk.Get(keyCheckpoint)
	if found {
		err = json.Unmarshal(data, &cp)
	}
	catalog := records.LoadCatalog(func(put func(records.Record, uint64)) {
		err = cmp.Or(err, scan(ctx, disk, func(rows []row) error {
			for _, w := range rows {
				put(w.Record, w.Position)
				r.index.putLater(w.Record)
			}
			return nil
		}))
	})
	r.update(func() { r.disk, r.catalog, r.damaged, r.health.stopped = disk, catalog, err != nil, false })
	if err == nil {
		r.remember(nil, cp)
	}
	return nil
}

// indexRows adds the words of the rows that open found to the search index. That takes most of a start, and only
// searches have to wait for it.
func (r *replica) indexRows(ctx context.Context) {
	if r.index.complete() {
		return
	}
	err := scan(ctx, r.disk, func(rows []row) error {
		r.applying.Lock()
		defer r.applying.Unlock()
		for _, w := range rows {
			if r.entry(records.KeyOf(w.Record)).Position == w.Position { // else it has changed since the scan
				r.index.put(w.Record)
			}
		}
		return nil
	})
	if err != nil && ctx.Err() == nil {
		_ = r.diskFailed(err)
	}
}

// discard empties the copy, so that it is rebuilt from the anchor's generation.
func (r *replica) discard(a anchor) error {
	r.follower.stop()
	r.indexer.stop()
	r.vectors.stop()
	if _, reason := r.state(); reason == reasonBelowFloor && reason != r.reason {
		r.warnNotServed(reason) // the rebuild may be over before the next report
	}
	r.update(func() { r.cp, r.catalog, r.health = checkpoint{}, records.NewCatalog(), health{gap: r.health.gap} })
	r.index.reset()
	if err := r.disk.Clear(); err != nil {
		return err
	}
	r.update(func() { r.cp, r.damaged = checkpoint{Generation: a.Generation, CreatedAt: a.CreatedAt}, false })
	return nil
}

// commit stores rows, then the checkpoint. A crash between them does no harm: the events are read again, and skipped.
func (r *replica) commit(rows []row, cp checkpoint) error {
	r.applying.Lock()
	defer r.applying.Unlock()
	writes := make([]projections.KeyRow, 0, len(rows)+1)
	for _, w := range rows {
		data, err := json.Marshal(w)
		if err != nil {
			return err
		}
		writes = append(writes, projections.KeyRow{Key: rowKey(records.KeyOf(w.Record)), Row: data})
	}
	data, _ := json.Marshal(cp) // only numbers and strings
	if err := r.disk.Write(append(writes, projections.KeyRow{Key: keyCheckpoint, Row: data})); err != nil {
		return r.diskFailed(err)
	}
	r.remember(rows, cp)
	return nil
}

// remember makes stored rows visible.
func (r *replica) remember(rows []row, cp checkpoint) {
	for _, w := range rows {
		r.index.put(w.Record)
	}
	r.update(func() {
		for _, w := range rows {
			r.catalog.Put(w.Record, w.Position)
		}
		h := &r.health
		h.stopped, h.undecodable, h.waiting, h.gap = r.damaged, time.Time{}, time.Time{}, h.gap && !cp.Complete
		evicted := r.catalog.Get(nodeKey(r.node)).Evicted
		if evicted != h.evicted || cp.Complete != r.cp.Complete || r.cp.Position < h.goal && h.goal <= cp.Position {
			signal(r.recheck)
		}
		close(r.moved)
		r.cp, r.moved, h.evicted = cp, make(chan struct{}), evicted
	})
}

// drop removes the rows whose newest event is still the one that was purged.
func (r *replica) drop(purged []records.Tombstone) error {
	r.applying.Lock()
	defer r.applying.Unlock()
	for _, p := range purged {
		if r.entry(p.Key).Position != p.Position {
			continue
		}
		if err := r.disk.Write([]projections.KeyRow{{Key: rowKey(p.Key)}}); err != nil {
			return r.diskFailed(err)
		}
		r.index.put(records.Record{Kind: p.Kind, ID: p.ID, Deleted: true})
		r.update(func() { r.catalog.Drop(p.Key) })
	}
	return nil
}

func (r *replica) entry(k records.Key) (e records.Entry) {
	r.view(func() { e = r.catalog.Get(k) })
	return e
}

// stored returns the whole record as the copy has it.
func (r *replica) stored(k records.Key) (w row, err error) {
	var data []byte
	var found bool
	r.view(func() {
		if !r.cp.Complete {
			err = errRebuilding
		} else if data, found, err = r.disk.Get(rowKey(k)); found {
			w, err = decodeRow(data)
		}
	})
	if err != nil && !errors.Is(err, errRebuilding) {
		err = outOfService(fmt.Sprintf("%s: %v", reasonStopped, r.diskFailed(err)))
	}
	return w, err
}

// diskFailed takes the copy out of service, except for a full disk, whose rows are still right.
func (r *replica) diskFailed(err error) error {
	if !errors.Is(err, badgerstore.ErrFull) {
		r.update(func() {
			r.health.stopped, r.cause = true, err
			r.damaged = r.damaged || errors.Is(err, projections.ErrNotServed)
		})
	}
	return err
}
