package damage

// What decides whether a flaw is damage.
type (
	Standard struct {
		Strict, Replicated bool
		Snapshot, Indexed  uint64
	}
	Place struct {
		Newest      bool
		LowestLater uint64
	}
)

// Judge returns what is wrong with the block of that name.
func (s Standard) Judge(b []byte, name string, p Place) string {
	return standard{s.Strict, s.Replicated, s.Snapshot, s.Indexed}.judge(readBlock(b, name), place{p.Newest, p.LowestLater})
}

// Walk calls visit with the place and the size of each record.
func Walk(b []byte, name string, visit func(at, size int)) {
	walk(b, newChecksum(name), func(at int, r record) { visit(at, r.size) })
}

const (
	MinRecord    = minRecord
	SnapshotHead = snapshotHead
)

var (
	NewChecksum  = newChecksum
	ReadSnapshot = readSnapshot
	ReadIndex    = readIndex
)
