// Package damage finds damage in the files of an embedded server, and keeps the notes that outlast its process.
//
// NATS does not report damage reliably: it skips a record that fails its checksum, and its start cuts such records off.
// So the files are checked before it starts (Store.Check), and while it runs (Store.Scrub). See
// docs/design/event-log.md.
//
// A power cut strikes all servers at once, so a flaw that a crash may explain counts only in bytes that are known to
// have been flushed. For the same reason, nothing that NATS has accepted may look like damage. The seal lies in a folder
// that NATS empties at each start, so even a build that does not know the seal voids it. The layout of NATS's files is no
// contract: TestScanReadsWhatNATSWrites and TestNoContentLooksLikeDamage must pass after each upgrade of NATS.
package damage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Store is the directory of an embedded server. NATS keeps its files in a folder below it.
type Store string

func (s Store) in(name string) string { return filepath.Join(string(s), name) }

// file returns the path of one of NATS's files.
func (s Store) file(name string) string { return filepath.Join(string(s), "jetstream", name) }

func (s Store) glob(pattern string) []string { return s.globIn("", pattern) }

// globIn takes the folder literally, since the name of a stream may look like a pattern.
func (s Store) globIn(dir, pattern string) []string {
	names, _ := fs.Glob(os.DirFS(s.file(dir)), pattern) // it fails only for a bad pattern
	return names
}

// The folders of streams and of Raft groups. NATS puts a dot before the name of one that it is deleting.
const (
	streamDirs = "*/streams/[^.]*"
	groupDirs  = "*/_js_/[^.]*"
)

// Streams returns the names of the streams that the store has.
func (s Store) Streams() (names []string) {
	for _, dir := range s.glob(streamDirs) {
		names = append(names, path.Base(dir))
	}

	return names
}

// A Finding is one damaged file.
type Finding struct {
	File string // below NATS's folder
	What string
	// Flaws names all that is wrong with it, in words that do not depend on the server. See Findings.Include.
	Flaws []string `json:",omitempty"`

	atEnd bool // a write that is under way looks the same
}

// log returns the folder of the stream or Raft group that has the file.
func (f Finding) log() string { return path.Dir(path.Dir(f.File)) }

func (f Finding) ofRaft() bool { return isRaft(f.log()) }

func isRaft(dir string) bool {
	is, _ := path.Match(groupDirs, dir) // it fails only for a bad pattern
	return is
}

// Findings are all that one check has found.
type Findings []Finding

// String names the first few.
func (all Findings) String() string {
	const most = 3

	var texts []string
	for _, f := range all[:min(most, len(all))] {
		texts = append(texts, f.File+": "+f.What)
	}
	if len(all) > most {
		texts = append(texts, fmt.Sprintf("and %d more", len(all)-most))
	}

	return strings.Join(texts, "; ")
}

// Check returns what is damaged in the store of a server that does not run, and whether that had stopped cleanly. It
// changes nothing. An error means that it cannot tell.
func (s Store) Check(ctx context.Context) (all Findings, sealed bool, _ error) {
	changed, sealed, err := s.checkSeal(ctx)
	if err != nil {
		return nil, false, err
	}

	found, err := (&scan{store: s, strict: sealed, wants: All}).run(ctx)
	if err != nil {
		return nil, false, err
	}

	noted, err := s.noted()
	if err != nil {
		return nil, false, err
	}

	for _, f := range slices.Concat(found, changed, noted) {
		if !slices.ContainsFunc(all, func(known Finding) bool { return known.File == f.File }) {
			all = append(all, f)
		}
	}

	return all, sealed, nil
}

// How long Scrub waits before it reads a suspect file again. A slow disk can hold up the rest of a write for seconds.
const (
	confirmAfter    = time.Second
	confirmEndAfter = 10 * time.Second
)

// Scrub returns what is damaged in the store of a running server. It reads the wanted streams with their Raft groups,
// at so many bytes a second, or at once if that is 0. It stops at the first finding that it has made twice: NATS
// changes the files meanwhile. It passes over what is Shared. The name of the cluster's own group is "".
func (s Store) Scrub(ctx context.Context, wants func(stream string) bool, bytesPerSecond int) (Findings, error) {
	first := scan{store: s, strict: true, wants: wants, rate: bytesPerSecond}
	first.confirm = func(f Finding) (bool, error) {
		if s.Shared().Include(f) {
			return false, nil
		}

		pause := confirmAfter
		if f.atEnd {
			pause = confirmEndAfter
		}
		if !retry.Sleep(ctx, pause) {
			return false, context.Cause(ctx)
		}

		second := scan{store: s, strict: true, wants: wants, only: f.File}
		again, err := second.run(ctx)

		return len(again) > 0 && again[0].What == f.What && !s.Shared().Include(again[0]), err
	}

	return first.run(ctx)
}

// All wants every stream.
func All(string) bool { return true }

// A scan is one pass over a store.
type scan struct {
	store  Store
	strict bool // see standard
	wants  func(stream string) bool
	only   string // what the names of the files to judge begin with
	rate   int    // bytes a second; 0 for no limit
	// confirm, unless nil, decides whether a finding counts. The scan then ends with the first that does.
	confirm func(Finding) (bool, error)

	buf   bytes.Buffer
	found Findings
}

// errFound ends a scan early.
var errFound = errors.New("damage was found")

func (c *scan) run(ctx context.Context) (Findings, error) {
	err := c.logs(ctx)
	if errors.Is(err, errFound) {
		err = nil
	}

	return c.found, err
}

func (c *scan) logs(ctx context.Context) error {
	snapshots := map[string]uint64{} // by stream
	for _, dir := range c.store.glob(groupDirs) {
		about := c.store.meta(dir).Metadata
		if !c.wants(about["stream"]) {
			continue
		}

		last, err := c.snapshots(dir)
		if err == nil {
			err = c.blocks(ctx, dir, standard{strict: c.strict})
		}
		if err != nil {
			return err
		}

		if about["type"] == "stream" {
			snapshots[about["stream"]] = last
		}
	}

	for _, dir := range c.store.glob(streamDirs) {
		name := path.Base(dir)
		if !c.wants(name) {
			continue
		}

		index, _ := os.ReadFile(c.store.file(dir + "/msgs/index.db")) // without it, less is demanded
		s := standard{strict: c.strict, replicated: c.store.meta(dir).Replicas != 1, snapshot: snapshots[name], indexed: readIndex(index, name)}
		if err := c.blocks(ctx, dir, s); err != nil {
			return err
		}
	}

	return nil
}

// settings are those of a stream or of a Raft log.
type settings struct {
	Replicas int `json:"num_replicas"`
	Metadata map[string]string
}

// meta returns zero settings if it cannot read them, with which a scan demands the least.
func (s Store) meta(dir string) (m settings) {
	raw, err := os.ReadFile(s.file(dir + "/meta.inf"))
	if err != nil || json.Unmarshal(raw, &m) != nil {
		return settings{}
	}

	return m
}

// snapshots checks those of a Raft group, and returns the last sequence of its stream in them.
func (c *scan) snapshots(dir string) (last uint64, _ error) {
	for _, file := range c.store.glob(dir + "/snapshots/snap.*[0-9]") {
		b, ok, err := c.read(file)
		if err != nil {
			return 0, err
		}
		if !ok {
			continue
		}

		seq, whole := readSnapshot(b, path.Base(dir))
		last = max(last, seq)
		if whole {
			continue
		}
		if err := c.report(Finding{File: file, What: "wrong checksum", Flaws: []string{path.Base(file)}}); err != nil {
			return 0, err
		}
	}

	return last, nil
}

// blockNumbers returns those of a log, the newest first.
func (s Store) blockNumbers(dir string) (numbers []int) {
	for _, file := range s.globIn(dir+"/msgs", "*.blk") {
		if n, err := strconv.Atoi(strings.TrimSuffix(file, ".blk")); err == nil {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	slices.Reverse(numbers)

	return numbers
}

// blocks checks those of one log.
func (c *scan) blocks(ctx context.Context, dir string, s standard) error {
	numbers := c.store.blockNumbers(dir)
	if len(numbers) == 0 && s.needsBlock() {
		const what = "all blocks that it names have vanished"
		return c.report(Finding{File: dir + "/msgs/index.db", What: what, Flaws: []string{what}})
	}

	var lowestLater uint64
	for i, n := range numbers {
		file, f := blockOf(dir, n)
		if c.skips(file) {
			continue
		}

		b, ok, err := c.read(file)
		if err != nil {
			return err
		}
		if !ok || compressed(b) {
			continue
		}

		k := readBlock(b, f)
		p := place{newest: i == 0, lowestLater: lowestLater}
		lowestLater = lower(lowestLater, k.lowest)
		if what := s.judge(k, p); what != "" {
			if len(k.flaws) == 0 { // it ends too early
				k.flaws = []string{what}
			}
			if err := c.report(Finding{File: file, What: what, Flaws: k.flaws, atEnd: p.newest && !k.followed}); err != nil {
				return err
			}
		}

		if err := c.pace(ctx, len(b)); err != nil {
			return err
		}
	}

	return nil
}

func (c *scan) skips(file string) bool { return !strings.HasPrefix(file, c.only) }

func (c *scan) pace(ctx context.Context, read int) error {
	if c.rate > 0 {
		retry.Sleep(ctx, time.Duration(read)*time.Second/time.Duration(c.rate))
	}

	return context.Cause(ctx)
}

// read returns a file's content, which is valid until the next read. There is none if NATS has removed the file, or if
// the disk cannot read it, which is a finding. Other errors, such as a lack of descriptors, say nothing of the file.
func (c *scan) read(file string) (_ []byte, ok bool, _ error) {
	c.buf.Reset()
	f, err := os.Open(c.store.file(file))
	if err == nil {
		_, err = c.buf.ReadFrom(f)
		_ = f.Close() // nothing was written
	}

	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, false, nil
	case errors.Is(err, syscall.EIO):
		return nil, false, c.report(Finding{File: file, What: unreadable})
	}

	return c.buf.Bytes(), err == nil, err
}

const unreadable = "the disk cannot read it"

func (c *scan) report(f Finding) error {
	if c.skips(f.File) {
		return nil
	}
	if c.confirm == nil {
		c.found = append(c.found, f)
		return nil
	}

	counts, err := c.confirm(f)
	if err != nil || !counts {
		return err
	}
	c.found = append(c.found, f)

	return errFound
}
