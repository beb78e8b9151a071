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

// Judge returns what is wrong with the first block of the log in dir.
func (s Standard) Judge(b []byte, dir string, p Place) string {
	_, f := blockOf(dir, 1)

	return standard{s.Strict, s.Replicated, s.Snapshot, s.Indexed}.judge(readBlock(b, f), place{p.Newest, p.LowestLater})
}

// Walk calls visit with the place and the size of each record.
func Walk(b []byte, dir string, visit func(at, size int)) {
	_, f := blockOf(dir, 1)
	walk(b, f, func(at int, r record) { visit(at, r.size) })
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
