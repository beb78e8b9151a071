package damage_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/damage"
)

const (
	testDir   = "$G/streams/S"
	testKey   = "S-1"
	tombstone = 1 << 62

	headersLengthAt = 22 + len("s") // in a record that encode returns
)

var little = binary.LittleEndian

// encode returns a block with these records. Package broker checks the layout against NATS itself.
func encode(seqs ...uint64) (b []byte) {
	for _, seq := range seqs {
		b = append(b, withData(seq, "some data")...)
	}

	return b
}

func withData(seq uint64, data string) []byte {
	const subject, headers = "s", "NATS/1.0\r\na: b\r\n\r\n"
	r := little.AppendUint32(nil, uint32(damage.MinRecord+len(subject)+4+len(headers)+len(data))|1<<31)
	r = little.AppendUint64(little.AppendUint64(r, seq), 0)
	r = append(little.AppendUint16(r, uint16(len(subject))), subject...)
	r = append(little.AppendUint32(r, uint32(len(headers))), headers+data...)

	h := damage.NewChecksum(testKey)
	_, _ = h.Write(r[4:20])
	_, _ = h.Write([]byte(subject + headers + data))

	return little.AppendUint64(r, h.Sum64())
}

var recordSize = len(encode(1))

func broken(seq uint64) []byte {
	b := encode(seq)
	b[30] ^= 1

	return b
}

func TestWhatACrashExplains(t *testing.T) {
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	newest := damage.Place{Newest: true}
	older := damage.Place{LowestLater: 9}

	flushedTo5 := damage.Standard{Replicated: true, Snapshot: 5, Indexed: 5}
	catchingUp := damage.Standard{Replicated: true, Snapshot: 5, Indexed: 2}
	forged := withData(6, string(encode(1, 2))+"the end")
	forged = forged[:len(forged)-10]
	longer := encode(2)
	longer[1] ^= 1

	for name, c := range map[string]struct {
		standard damage.Standard
		place    damage.Place
		block    []byte
		want     string
	}{
		"a torn end of a Raft log":          {damage.Standard{}, newest, join(encode(1, 2), encode(3)[:20]), ""},
		"the same after a clean stop":       {damage.Standard{Strict: true}, newest, join(encode(1, 2), encode(3)[:20]), "no valid record"},
		"a torn mail that has records":      {damage.Standard{}, newest, join(encode(5), forged), ""},
		"the same on a replica":             {flushedTo5, newest, join(encode(5), forged), ""},
		"a size that has grown":             {damage.Standard{}, newest, join(encode(1), longer, encode(3)), "no valid record"},
		"a flaw within a Raft log":          {damage.Standard{}, newest, join(encode(1), broken(2), encode(3)), "no valid record"},
		"the end of its older block":        {damage.Standard{}, older, join(encode(1), broken(2)), "no valid record"},
		"a flaw behind the snapshot":        {flushedTo5, newest, join(encode(4, 5), broken(6), encode(7)), ""},
		"the same in an older block":        {flushedTo5, older, join(encode(4, 5), broken(6), encode(7)), ""},
		"a flaw before it":                  {flushedTo5, newest, join(broken(4), encode(5, 6)), "no valid record"},
		"its last record":                   {flushedTo5, newest, join(encode(4), broken(5), encode(6)), "ends with message 4"},
		"its last record in an older block": {flushedTo5, older, join(encode(4), broken(5)), "no valid record"},
		"an older block of junk":            {flushedTo5, damage.Place{LowestLater: 4}, broken(3), "no valid record"},
		"a cut before it":                   {flushedTo5, newest, encode(3, 4), "ends with message 4"},
		"an unflushed block after a purge":  {flushedTo5, newest, nil, ""},
		"the same, torn":                    {flushedTo5, newest, join(encode(3|tombstone), broken(5|tombstone), encode(6)), ""},
		"a kill while catching up":          {catchingUp, newest, join(encode(1, 2), encode(3)[:20]), ""},
		"a single server's cut, stopped":    {damage.Standard{Strict: true, Indexed: 5}, newest, encode(3, 4), "ends with message 4"},
	} {
		got := c.standard.Judge(c.block, testDir, c.place)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Whatever a loss of power leaves of unflushed records is no damage, and every flip before them is.
func TestOnlyFlushedBytesCount(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		flushed := 1 + random.IntN(8)
		s := damage.Standard{Replicated: true, Snapshot: uint64(flushed), Indexed: uint64(flushed + random.IntN(4))}
		b := encode(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12)
		b = b[:flushed*recordSize+random.IntN(4*recordSize)]

		if unflushed := b[flushed*recordSize:]; len(unflushed) > 0 {
			from := random.IntN(len(unflushed))
			clear(unflushed[from : from+random.IntN(len(unflushed)-from)])
		}
		if got := s.Judge(b, testDir, damage.Place{Newest: true}); got != "" {
			t.Fatalf("seed %d: a false alarm: %s", seed, got)
		}

		at := random.IntN(flushed * recordSize)
		b[at] ^= 1 << random.IntN(8)
		onlyRecord := flushed == 1                                                                      // nothing then shows that the block was ever flushed
		miscounted := at%recordSize == headersLengthAt && b[at] <= byte(recordSize-headersLengthAt-4-8) // as a sender may
		if got := s.Judge(b, testDir, damage.Place{Newest: true}); got == "" && !onlyRecord && !miscounted {
			t.Fatalf("seed %d: the flip at byte %d was not found", seed, at)
		}
	}
}

// Its checksum is right, since that leaves out the length of the subject.
func TestARaftRecordHasNoSubject(t *testing.T) {
	const group = "$SYS/_js_/S"
	whole := damage.Standard{Strict: true}
	if got := whole.Judge(encode(1), group, damage.Place{}); got == "" {
		t.Error("a record with a subject passes")
	}
}

func TestOtherDamageHasAnotherID(t *testing.T) {
	store := damage.Store(t.TempDir())
	dir := filepath.Join(string(store), "jetstream")
	found := damage.Findings{{File: "1.blk", What: "no valid record at byte 0"}}

	ids := map[string]bool{}
	for _, content := range []string{"a flip", "a cut", "a flip"} {
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "1.blk"), []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
		ids[store.LossID(found)] = true
	}
	if len(ids) != 2 {
		t.Errorf("two kinds of damage have the ids %v", ids)
	}
}

func FuzzFiles(f *testing.F) {
	f.Add(encode(1, 2|tombstone, 3))
	f.Add(append(broken(1), encode(2)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		end := 0
		damage.Walk(b, testDir, func(at, size int) {
			if at < end || at+size > len(b) {
				t.Fatalf("a record of %d bytes at %d, after %d of %d", size, at, end, len(b))
			}
			end = at + size
		})

		h := damage.NewChecksum(testKey)
		_, _ = h.Write(b)
		summed := little.AppendUint64(bytes.Clone(b), h.Sum64())
		if _, ok := damage.ReadSnapshot(summed, testKey); ok != (len(b) >= damage.SnapshotHead) {
			t.Fatalf("a snapshot of %d bytes with the right checksum: whole is %v", len(b), ok)
		}
		damage.ReadIndex(summed, testKey)
	})
}

func BenchmarkScan(b *testing.B) {
	block := bytes.Repeat(withData(1, strings.Repeat("x", 459)), 16<<10) // records of 512 bytes
	b.SetBytes(int64(len(block)))
	for b.Loop() {
		damage.Standard{}.Judge(block, testDir, damage.Place{})
	}
}
