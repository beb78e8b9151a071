package conversation

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const (
	// A file is removed when all its entries have expired, so an entry stays for at most fileSpan longer.
	fileSpan  = 24 * time.Hour
	fileBytes = 1 << 20  // after which the next file begins
	maxFile   = 64 << 20 // no file is this large: it grows beyond fileBytes by one entry

	frameSize = 8 // before each entry: its length and its checksum
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errDamaged = errors.New("a file of the index of conversations is damaged")
)

// journal has the entries of one stream in files, by ascending position.
//
// The files have all entries up to the newest one, apart from those that were erased or have expired. So nothing else
// records how far the stream was read, and the journal can be cut after any file.
type journal struct {
	folder folder
	stream events.Stream

	prefix   string // of its files' names: the stream, the format, and when the stream was created; "" until it is open
	files    []*file
	position uint64 // up to which the stream was read
	erased   uint64 // position in FLEET up to which erasures have been applied to the files

	first, last uint64 // positions of the stream, when it was last looked at
	oldest      uint64 // position of its oldest record then; 0 if none was found
	floor       uint64 // entries below it were given up, because there were too many
	since       int64  // entries that were stored by then have expired
}

type file struct {
	name   string
	from   uint64 // no entry has a lower position
	size   int
	oldest int64 // when its first entry was stored
	newest place
}

// place says where an entry is. Its zero value is no entry.
type place struct {
	position uint64
	at       int64
	offset   int // in its file
}

func (j *journal) keeps(p place) bool {
	return p.position >= max(j.first, j.floor, 1) && p.at > j.since
}

// prefixOf has the number of the format, so a build that changes it only has to count that up.
func prefixOf(st events.Stream, created time.Time) string {
	return fmt.Sprintf("%s-3-%d-", st, created.UnixNano())
}

const erasedFile = "erased"

// open finds the journal's files, and removes those of any other stream of its name. It reads no entries.
func (j *journal) open(prefix string) error {
	*j = journal{folder: j.folder, stream: j.stream}
	names, err := j.folder.list()
	for _, name := range names {
		rest, ours := strings.CutPrefix(name, prefix)
		from, notEntries := strconv.ParseUint(rest, 10, 64)
		switch {
		case ours && notEntries == nil:
			j.files = append(j.files, &file{name: name, from: from})
		case ours && rest == erasedFile:
			text, _ := j.folder.read(nil, name, 0, 20)
			j.erased, _ = strconv.ParseUint(string(text), 10, 64) // 0 applies all erasures again
		case strings.HasPrefix(name, string(j.stream)+"-"):
			err = errors.Join(err, j.folder.remove(name))
		}
	}
	if err == nil {
		j.prefix = prefix
	}
	return err
}

// cut removes the files from the one with that index on, so that their entries are read from the stream again.
func (j *journal) cut(from int) error {
	j.position = 0
	for i := len(j.files) - 1; i >= from; i-- {
		if err := j.folder.remove(j.files[i].name); err != nil {
			return err
		}
		j.files = j.files[:i]
	}
	return nil
}

// load calls fn for all entries, oldest first, and learns what the files have. It cuts the journal before a file that
// is damaged, and then reports false: fn has seen entries that are gone.
func (j *journal) load(fn func(stored, place)) (whole bool, err error) {
	var data []byte
	for i, f := range j.files {
		*f = file{name: f.name, from: f.from}
		data, err = j.each(f, data, func(s stored, p place) {
			f.note(s, p)
			fn(s, p)
		})
		if errors.Is(err, errDamaged) {
			return false, j.cut(i)
		}
		if err != nil {
			return false, err
		}
		j.position = max(j.position, f.newest.position)
	}
	return true, nil
}

func (f *file) note(s stored, p place) {
	if f.size == 0 {
		f.oldest = p.at
	}
	f.size, f.newest = f.size+frameSize+len(s), p
}

// scan calls fn for the entries that are kept, in one of several shares of the files. fn must not keep them.
func (j *journal) scan(share, shares int, fn func(stored)) (err error) {
	var data []byte
	for i := share; i < len(j.files) && err == nil; i += shares {
		data, err = j.each(j.files[i], data, func(s stored, p place) {
			if j.keeps(p) {
				fn(s)
			}
		})
	}
	return err
}

// each reads a file into buffer, which it returns, and calls fn for its entries.
func (j *journal) each(f *file, buffer []byte, fn func(stored, place)) ([]byte, error) {
	data, err := j.folder.read(buffer[:0], f.name, 0, maxFile)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(data) < f.size {
		return data, errDamaged
	}
	for offset := 0; err == nil && offset < len(data); {
		s, ok := unframe(data[offset:])
		if !ok {
			return data, errDamaged
		}
		facts := s.facts()
		fn(s, place{facts.position, facts.at, offset})
		offset += frameSize + len(s)
	}
	return data, err
}

func frame(b []byte, s stored) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(s))) //nolint:gosec // it comes from one message of the broker
	return append(binary.LittleEndian.AppendUint32(b, crc32.Checksum(s, castagnoli)), s...)
}

// unframe returns the first entry in b.
func unframe(b []byte) (_ stored, ok bool) {
	if len(b) < frameSize || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-frameSize) { //nolint:gosec // it is not negative
		return nil, false
	}
	s := stored(b[frameSize:][:binary.LittleEndian.Uint32(b)])
	return s, s.valid() && crc32.Checksum(s, castagnoli) == binary.LittleEndian.Uint32(b[4:])
}

// get reads an entry that is kept.
func (j *journal) get(p place) (entry, error) {
	i := sort.Search(len(j.files), func(i int) bool { return j.files[i].from > p.position }) - 1
	if i < 0 {
		return entry{}, errDamaged
	}
	data, err := j.folder.read(nil, j.files[i].name, p.offset, frameSize)
	if len(data) == frameSize {
		data, err = j.folder.read(data, j.files[i].name, p.offset+frameSize, int(binary.LittleEndian.Uint32(data)))
	}
	if s, ok := unframe(data); ok && s.facts().position == p.position {
		return s.decode(), nil
	}
	return entry{}, errors.Join(errDamaged, err)
}

// append stores entries, and tells fn where each is. After an error the journal must be loaded again.
func (j *journal) append(all []stored, fn func(stored, place)) error {
	var last *file
	var unwritten []byte
	if len(j.files) > 0 {
		last = j.files[len(j.files)-1]
	}
	for _, s := range all {
		facts := s.facts()
		if last == nil || last.size >= fileBytes || facts.at-last.oldest > int64(fileSpan) {
			if last != nil { // a power cut must not shorten it and leave the next one
				if err := j.folder.add(last.name, unwritten, true); err != nil {
					return err
				}
			}
			last, unwritten = &file{name: fmt.Sprintf("%s%020d", j.prefix, facts.position), from: facts.position}, nil
			j.files = append(j.files, last)
		}
		p := place{facts.position, facts.at, last.size}
		unwritten = frame(unwritten, s)
		last.note(s, p)
		fn(s, p)
	}
	if len(unwritten) == 0 {
		return nil
	}
	return j.folder.add(last.name, unwritten, false)
}

// scrub rewrites the files without the entries that gone reports, and without those that have expired. If it reports a
// change or an error, the journal must be loaded again.
func (j *journal) scrub(gone func(entry) bool) (changed bool, err error) {
	var data, left []byte
	for _, f := range j.files {
		left = left[:0]
		data, err = j.each(f, data, func(s stored, p place) {
			if j.keeps(p) && !gone(s.decode()) {
				left = frame(left, s)
			}
		})
		if err == nil && len(left) < len(data) {
			changed, err = true, j.folder.replace(f.name, left)
		}
		if err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// noteErased records that the files have nothing that erasures have named up to a position.
func (j *journal) noteErased(position uint64) error {
	err := j.folder.replace(j.prefix+erasedFile, strconv.AppendUint(nil, position, 10))
	if err == nil {
		j.erased = position
	}
	return err
}

// expire removes the oldest files while they have no entry that is kept, and reports whether there were any.
func (j *journal) expire() (some bool, _ error) {
	for len(j.files) > 0 && !j.keeps(j.files[0].newest) {
		if err := j.folder.remove(j.files[0].name); err != nil {
			return some, err
		}
		j.files, some = slices.Delete(j.files, 0, 1), true
	}
	return some, nil
}
