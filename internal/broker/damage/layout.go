package damage

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"path"

	"github.com/minio/highwayhash"
)

// This file has all that the package knows of the bytes in NATS's files. Their layout is no contract of NATS, so
// TestScanReadsWhatNATSWrites in package broker fails if an upgrade changes it.

// A record of a block is: size (4 bytes), sequence (8), time (8), length of the subject (2), subject, the length of the
// headers (4, if there are any), headers, data, checksum (8). The checksum leaves out the lengths.
const (
	recordHead   = 22
	checksumSize = 8
	minRecord    = recordHead + checksumSize

	hasHeaders = 1 << 31 // in the size
	seqFlags   = 3 << 62 // in the sequence: the record was erased, or is the tombstone of another
)

// A snapshot is: term (8 bytes), index (8), length of the peers (4), peers, state, checksum (8).
const snapshotHead = 20

// The state of a stream begins with a magic byte and a version, and goes on with varints.
const (
	stateHead = 2
	// These count the varints before the last sequence.
	lastInSnapshot = 3
	lastInIndex    = 4
)

var little = binary.LittleEndian

// newChecksum returns the hash with which NATS protects the file or the block of that name.
func newChecksum(name string) *highwayhash.Digest64 {
	key := sha256.Sum256([]byte(name))
	h, _ := highwayhash.NewDigest64(key[:]) // it fails only for a key of another length

	return h
}

// A format is what the records of one block look like.
type format struct {
	sum       *highwayhash.Digest64
	noSubject bool
}

// blockOf returns the file and the format of a block of the log in dir.
func blockOf(dir string, n int) (file string, _ format) {
	sum := newChecksum(fmt.Sprintf("%s-%d", path.Base(dir), n))

	return fmt.Sprintf("%s/msgs/%d.blk", dir, n), format{sum: sum, noSubject: isRaft(dir)}
}

// compressed reports whether NATS has compressed a block, whose records then cannot be read. No stream of a fleet asks for
// that, but a client with the secret can create one that does. As a size, these bytes are more than a message may have.
func compressed(b []byte) bool { return bytes.HasPrefix(b, []byte("cmp\x01")) }

// A record is one whole entry of a block, with the right checksum.
type record struct {
	size    int
	seq     uint64
	message bool // neither erased nor a tombstone
	headers []byte
}

// sizeOf returns the size that the record at the beginning of b claims. b has at least minRecord bytes.
func sizeOf(b []byte) int { return int(little.Uint32(b) &^ hasHeaders) }

// seqOf returns the sequence that it claims.
func seqOf(b []byte) uint64 { return little.Uint64(b[4:]) &^ seqFlags }

// readRecord returns the record with which b begins, if that has so many bytes. It demands of a message what NATS does to
// read it (msgFromBufEx in its filestore.go), and no more: a sender chooses every byte of the headers, and their length.
func readRecord(b []byte, size int, f format) (_ record, ok bool) {
	word := little.Uint32(b)
	subjectEnd := recordHead + int(little.Uint16(b[recordHead-2:]))
	body, end := subjectEnd, size-checksumSize
	if word&hasHeaders != 0 {
		body += 4
	}
	if size > len(b) || body > end {
		return record{}, false
	}
	if f.noSubject && subjectEnd > recordHead {
		return record{}, false
	}

	var headers []byte
	if body > subjectEnd {
		length := little.Uint32(b[subjectEnd:])
		if uint64(length) > uint64(end-body) {
			return record{}, false
		}
		headers = b[body:][:length]
	}

	h := f.sum
	h.Reset()
	_, _ = h.Write(b[4 : recordHead-2]) // a hash never fails
	_, _ = h.Write(b[recordHead:subjectEnd])
	_, _ = h.Write(b[body:end])
	message := little.Uint64(b[4:])&seqFlags == 0

	return record{size: size, seq: seqOf(b), message: message, headers: headers}, h.Sum64() == little.Uint64(b[end:])
}

// maxTries bounds the checksums that walk computes in vain for one block, so that no content makes it slow.
const maxTries = 1000

// walk calls visit for each record of a block, in order. After bytes that are no record, it looks for the next. It
// reports whether it has reached the end.
func walk(b []byte, f format, visit func(at int, r record)) (ended bool) {
	flaw := -1 // where the bytes that are no record begin
	for at, tries := 0, 0; at+minRecord <= len(b); {
		if tries == maxTries {
			return false
		}
		if flaw >= 0 && !mayBeRecord(b[at:]) {
			at++
			continue
		}

		r, ok := readRecord(b[at:], sizeOf(b[at:]), f)
		if ok && (flaw < 0 || !contains(b[flaw:], at-flaw, f)) {
			visit(at, r)
			at += r.size
			flaw = -1
			continue
		}

		if flaw < 0 {
			flaw = at
		}
		at++
		tries++
	}

	return true
}

// maxRecord is more than NATS allows.
const maxRecord = 64 << 20

// mayBeRecord reports whether b begins with a size that a record can have, and a sequence that a stream can reach.
func mayBeRecord(b []byte) bool {
	return sizeOf(b) >= minRecord && sizeOf(b) <= maxRecord && seqOf(b) > 0 && seqOf(b) < 1<<40
}

// contains reports whether an offset lies within the flawed record with which b begins. What looks like a record there is
// the data of a message, which a stranger may have chosen. But the record ends there if only its size is damaged.
func contains(b []byte, offset int, f format) bool {
	if !mayBeRecord(b) || offset >= sizeOf(b) {
		return false
	}
	_, endsThere := readRecord(b, offset, f)

	return !endsThere
}

// checked returns the content of a file that ends with its checksum.
func checked(b []byte, name string) (content []byte, ok bool) {
	if len(b) < checksumSize {
		return nil, false
	}

	content = b[:len(b)-checksumSize]
	h := newChecksum(name)
	_, _ = h.Write(content)

	return content, h.Sum64() == little.Uint64(b[len(content):])
}

// readSnapshot returns the last sequence in a Raft snapshot of a stream. For other snapshots, only ok has a meaning.
func readSnapshot(b []byte, group string) (last uint64, ok bool) {
	content, ok := checked(b, group)
	if !ok || len(content) < snapshotHead {
		return 0, false
	}

	state := min(snapshotHead+uint64(little.Uint32(content[snapshotHead-4:])), uint64(len(content)))

	return varintOf(content[state:], lastInSnapshot), true
}

// readIndex returns the last sequence in a stream's index.db. It returns 0 for an index that NATS would not use.
func readIndex(b []byte, stream string) (last uint64) {
	content, ok := checked(b, stream)
	if !ok {
		return 0
	}

	return varintOf(content, lastInIndex)
}

// varintOf returns the number that follows so many others in the state of a stream, or 0.
func varintOf(state []byte, skip int) (value uint64) {
	rest := state[min(stateHead, len(state)):]
	for range skip + 1 {
		var size int
		value, size = binary.Uvarint(rest)
		if size <= 0 {
			return 0
		}
		rest = rest[size:]
	}

	return value
}
