package meter

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"os"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// snapshotInterval bounds how much of USAGE a node reads again after a crash.
const snapshotInterval = 15 * time.Minute

// snapshotHeader names the last record in a snapshot. The file has a SHA-256 of the rest, this header, and the ledger.
type snapshotHeader struct {
	Position        uint64
	Created, Stored int64 // of the stream and of the record, in Unix nanoseconds
}

// keepSnapshots saves the view periodically, and when ctx ends.
func (m *Meter) keepSnapshots(ctx context.Context) {
	for running := m.Snapshot != ""; running; {
		running = retry.Sleep(ctx, snapshotInterval)
		if data := m.encodeView(); data != nil {
			sum := sha256.Sum256(data)
			_ = os.WriteFile(m.Snapshot, slices.Concat(sum[:], data), 0o600) // a missing or torn file only costs time
		}
	}
}

// encodeView returns nil if there is nothing new to save.
func (m *Meter) encodeView() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	v := &m.view
	if v.position == v.saved {
		return nil
	}
	ledger, err := v.Encode()
	if err != nil {
		return nil
	}
	v.saved = v.position
	header, _ := binary.Append(nil, binary.BigEndian, snapshotHeader{v.position, v.created.UnixNano(), v.stored.UnixNano()}) // its size is fixed
	return append(header, ledger...)
}

// firstView returns the snapshot's view if USAGE still has its last record, and otherwise an empty one. The position
// alone proves nothing: a stream that was rolled back uses it again.
func (m *Meter) firstView(ctx context.Context, c company.Company, created time.Time) view {
	v := view{Ledger: budget.NewLedger(c.Location()), zone: c.Timezone, created: created}
	file, err := os.ReadFile(m.Snapshot)
	if err != nil || len(file) < sha256.Size {
		return v
	}
	var h snapshotHeader
	data := file[sha256.Size:]
	n, err := binary.Decode(data, binary.BigEndian, &h)
	if sum := sha256.Sum256(data); err != nil || !bytes.HasPrefix(file, sum[:]) || h.Created != created.UnixNano() {
		return v
	}
	ledger := budget.NewLedger(c.Location())
	last, err := m.store.Stream(events.StreamUsage).Get(ctx, h.Position)
	if err == nil && last.At.UnixNano() == h.Stored && ledger.Decode(data[n:]) == nil {
		v.Ledger, v.position, v.saved = ledger, h.Position, h.Position
	}
	return v
}
