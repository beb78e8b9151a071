package damage

import "fmt"

// noRecordAt begins a finding, and is followed by the offset.
const noRecordAt = "no valid record at byte "

// A block is what one file of a stream or of a Raft log has. Its good part is the records before the first flaw.
type block struct {
	size, good int

	highest    uint64 // of the sequences in the good part
	hasMessage bool   // in the good part
	lowest     uint64 // of the messages in the whole block; 0 if it has none

	followed    bool   // a record follows the first flaw
	lowestAfter uint64 // of the messages that follow it; 0 if none does

	flaws []string // see flawOf
}

func readBlock(b []byte, f format) block {
	k := block{size: len(b)}
	end := 0 // of the last record
	walk(b, f, func(at int, r record) {
		if at > end {
			k.flaws = append(k.flaws, flawOf(b[end:at]))
		}
		end = at + r.size

		if at == k.good {
			k.good += r.size
			k.highest = max(k.highest, r.seq)
			k.hasMessage = k.hasMessage || r.message
		} else {
			k.followed = true
		}

		if r.message {
			k.lowest = lower(k.lowest, r.seq)
		}
		if r.message && k.followed {
			k.lowestAfter = lower(k.lowestAfter, r.seq)
		}
	})
	if end < len(b) {
		k.flaws = append(k.flaws, flawOf(b[end:]))
	}

	return k
}

// lower returns the lower of two sequences, of which 0 stands for none.
func lower(a, b uint64) uint64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}

	return min(a, b)
}

// A standard says what the blocks of one stream or Raft log must have.
//
// A false alarm after a loss of power would strike all servers at once. So a flaw that a crash may have left counts only
// where the bytes are known to have been flushed.
type standard struct {
	// strict is set if no crash has cut a write short since NATS last opened the files.
	strict bool
	// replicated is set for a stream that is flushed only with its Raft snapshot. NATS writes what follows that again,
	// from Raft's log. All other logs flush each write.
	replicated bool
	snapshot   uint64 // the stream's last sequence in that snapshot
	indexed    uint64 // the same in index.db; 0 for a Raft log, whose sequences can go back
}

// A place is where a block stands in its log.
type place struct {
	newest      bool
	lowestLater uint64 // of the messages in later blocks; 0 if there is none
}

// judge returns what is wrong with a block, or "".
func (s standard) judge(k block, p place) string {
	switch {
	case k.good < k.size && s.flushed(k, p):
		return fmt.Sprint(noRecordAt, k.good)
	case p.newest && k.hasMessage && k.highest < s.end():
		// A block without a message may be the unflushed successor of one that was purged, and so proves nothing.
		return fmt.Sprintf("it ends with message %d, and later ones are missing", k.highest)
	}

	return ""
}

// flushed reports whether a block's first flaw is certain to lie in bytes that were written whole.
func (s standard) flushed(k block, p place) bool {
	switch {
	case s.strict:
		return true
	case !s.replicated:
		return !p.newest || k.followed
	}

	next := lower(k.lowestAfter, p.lowestLater)
	beforeFlushedMessage := next > 0 && next <= s.snapshot
	inFlushedBlock := !p.newest && k.hasMessage && k.highest < s.snapshot

	return beforeFlushedMessage || inFlushedBlock
}

// needsBlock reports whether the log must have a block. NATS makes a new one before it removes the last, except when it
// replays a stream that has no snapshot yet, and for an instant at a start that finds all messages expired.
func (s standard) needsBlock() bool { return s.indexed > 0 && (s.snapshot > 0 || !s.replicated) }

// end returns the sequence that the log must reach. A server that is catching up has the snapshot before the messages,
// and NATS fetches the rest by itself. It does not if the index says that they are there.
func (s standard) end() uint64 {
	switch {
	case s.replicated:
		return min(s.snapshot, s.indexed)
	case s.strict:
		return s.indexed
	}

	return 0
}
