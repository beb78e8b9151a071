package damage_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file reads NATS's files without the product's scan, so that a fault in the scan cannot excuse itself.

// A target is a kind of file, as a pattern below the folder of NATS.
type target string

const (
	mailBlock   target = "*/streams/*_MAIL/msgs/*.blk"
	streamBlock target = "*/streams/[^.]*/msgs/*.blk"
	raftBlock   target = "*/_js_/[^.]*/msgs/*.blk"
	snapshot    target = "*/_js_/[^.]*/snapshots/snap.*[0-9]"
)

// A harm is one flipped bit or one cut.
type harm struct {
	target target
	path   string
	cut    bool
	at     int    // the byte that was flipped, or the first that was cut off
	before []byte // the whole file
}

func (h harm) String() string {
	_, name, _ := strings.Cut(h.path, "/jetstream/jetstream/")
	if h.cut {
		return fmt.Sprintf("cut %s from %d to %d bytes", name, len(h.before), h.at)
	}

	return fmt.Sprintf("flipped a bit of byte %d of %d in %s", h.at, len(h.before), name)
}

// harm damages a file of that kind. If the server has none with content, it takes a block of a stream: a young server has
// no snapshot, and one that has stopped cleanly may have empty Raft logs.
func (f *fleet) harm(s *server, wanted target, cut bool, random *rand.Rand) harm {
	f.T.Helper()
	for _, kind := range []target{wanted, streamBlock} {
		paths, err := filepath.Glob(f.store(s, "jetstream/"+string(kind)))
		f.Check(err)

		for _, i := range random.Perm(len(paths)) {
			h := harm{target: kind, path: paths[i], cut: cut}
			err := h.apply(random)
			if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errEmpty) {
				continue
			}
			f.Check(err)

			return h
		}
	}
	f.T.Fatalf("%s has no file to damage", s.ID)

	return harm{}
}

var errEmpty = errors.New("the file is empty")

// apply changes the file in place, as a disk would, since a running server has it open.
func (h *harm) apply(random *rand.Rand) error {
	file, err := os.OpenFile(h.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	h.before, err = io.ReadAll(file)
	if err != nil {
		return err
	}
	if len(h.before) == 0 {
		return errEmpty
	}

	h.at = int(random.Float64() * float64(len(h.before)))
	if h.cut {
		return file.Truncate(int64(h.at))
	}
	for h.inHeadersLength() {
		h.at++
	}
	_, err = file.WriteAt([]byte{h.before[h.at] ^ (1 << random.IntN(8))}, int64(h.at))

	return err
}

// A span is a record of a block, or a whole snapshot.
type span struct {
	start, end int
	seq        uint64 // of a record; that of an erased one, or of a tombstone, has a high bit set
}

// spans returns the one that the harm has hit, and those after it. It returns none if it has hit a torn tail.
func (h harm) spans() (spans []span) {
	if h.target == snapshot {
		return []span{{end: len(h.before)}}
	}

	// A record begins with its size, whose highest bit is a flag, and its sequence.
	const head = 4 + 8
	for start := 0; start+head <= len(h.before); {
		size := int(binary.LittleEndian.Uint32(h.before[start:]) &^ (1 << 31))
		end := start + size
		if size < head || end > len(h.before) {
			break
		}

		if end > h.at {
			spans = append(spans, span{start, end, binary.LittleEndian.Uint64(h.before[start+4:])})
		}
		start = end
	}

	return spans
}

// inHeadersLength reports whether the harm lies in the length of a record's headers. NATS's checksum leaves that out, a
// sender can choose it, and the manual says that only the seal protects it.
func (h harm) inHeadersLength() bool {
	const subjectLength, subject = 20, 22

	spans := h.spans()
	if h.target == snapshot || len(spans) == 0 {
		return false
	}

	record := h.before[spans[0].start:]
	at := h.at - spans[0].start - subject - int(binary.LittleEndian.Uint16(record[subjectLength:]))

	return record[3]&0x80 != 0 && at >= 0 && at < 4
}

// visible reports whether the file still has the broken record. A running server may have removed or rewritten it, and a
// cut between two records breaks none.
func (h harm) visible() bool {
	spans := h.spans()
	now, err := os.ReadFile(h.path)
	if err != nil || len(spans) == 0 {
		return false
	}

	hit := spans[0]
	if h.cut && h.target != snapshot && h.at == hit.start {
		return false
	}
	sameFile := len(now) > 0 && bytes.HasPrefix(now, h.before[:h.at])

	return sameFile && !bytes.HasPrefix(now, h.before[:hit.end])
}

// unlikeACrash reports whether the harm lies in bytes that a killed server is known to have flushed. Any other harm looks
// like a torn write. It must be called before the server starts again.
func (h harm) unlikeACrash() (bool, error) {
	spans := h.spans()
	switch {
	case h.target == snapshot:
		return true, nil
	case h.cut || len(spans) < 2:
		return false, nil
	case h.target == raftBlock:
		return true, nil
	}

	flushed, err := lastInSnapshot(filepath.Dir(filepath.Dir(h.path)))
	if err != nil {
		return false, err
	}

	return slices.ContainsFunc(spans[1:], func(s span) bool { return s.seq > 0 && s.seq <= flushed }), nil
}

// lastInSnapshot returns the last sequence in the Raft snapshot of the stream in that folder, or 0 if there is none.
func lastInSnapshot(stream string) (last uint64, _ error) {
	paths, err := filepath.Glob(filepath.Join(stream, "../../..", string(snapshot)))
	if err != nil {
		return 0, err
	}

	for _, path := range paths {
		var group struct{ Metadata struct{ Type, Stream string } }
		settings, err := os.ReadFile(filepath.Join(path, "../../meta.inf"))
		if err != nil {
			return 0, err
		}
		if err := json.Unmarshal(settings, &group); err != nil {
			return 0, err
		}
		if group.Metadata.Type != "stream" || group.Metadata.Stream != filepath.Base(stream) {
			continue
		}

		content, err := os.ReadFile(path)
		if err != nil {
			return 0, err
		}
		last = max(last, lastSequence(content))
	}

	return last, nil
}

// lastSequence reads a snapshot of a stream: a term and an index, the peers after their length, two bytes of version, and
// then varints for the messages, their bytes, the first sequence and the last.
func lastSequence(content []byte) (last uint64) {
	const peersAt = 8 + 8 + 4
	state := content[peersAt+binary.LittleEndian.Uint32(content[peersAt-4:])+2:]
	for range 4 {
		var size int
		last, size = binary.Uvarint(state)
		state = state[size:]
	}

	return last
}
