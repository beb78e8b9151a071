package damage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/durable"
)

// sealFile has the size and the checksum of each file, from a clean stop until the next start. It lies in a folder that
// every NATS server empties when it starts. So a build that knows nothing of the seal voids it too.
const sealFile = ".snap-staging/SEALED"

// sealedFiles are the files that NATS cannot make again. It changes none of them once it has stopped, whereas it may
// still be removing temporary ones.
var sealedFiles = []string{
	streamDirs + "/meta.inf", streamDirs + "/meta.sum", streamDirs + "/msgs/*.blk",
	groupDirs + "/*.idx", groupDirs + "/snapshots/snap.*[0-9]", groupDirs + "/msgs/*.blk",
}

type fileSum struct {
	Size int64  `json:"size"`
	CRC  uint32 `json:"crc"`
}

// seal has a checksum of its own, so that damage to it is not taken for damage to a file.
type seal struct {
	Files json.RawMessage `json:"files"`
	CRC   uint32          `json:"crc"`
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal notes what the files of a server are that has stopped cleanly. It flushes them first, or a loss of power could
// keep the seal and not the files.
func (s Store) Seal(ctx context.Context) error {
	sums := map[string]fileSum{}
	dirs := map[string]bool{}
	for _, pattern := range sealedFiles {
		for _, name := range s.glob(pattern) {
			sum, err := s.sum(name)
			if err := errors.Join(err, durable.Sync(s.file(name)), context.Cause(ctx)); err != nil {
				return err
			}
			sums[name] = sum
			dirs[path.Dir(name)] = true
		}
	}

	for dir := range dirs {
		if err := errors.Join(durable.Sync(s.file(dir)), context.Cause(ctx)); err != nil {
			return err
		}
	}

	files, err := json.Marshal(sums)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.file(path.Dir(sealFile)), 0o700); err != nil {
		return err
	}

	return durable.WriteJSON(s.file(sealFile), seal{Files: files, CRC: crc32.Checksum(files, castagnoli)})
}

// Unseal removes the seal for good.
func (s Store) Unseal() error { return remove(s.file(sealFile)) }

// checkSeal returns the files that have changed since the last clean stop, if there was one.
func (s Store) checkSeal(ctx context.Context) (changed Findings, sealed bool, _ error) {
	var found seal
	var sums map[string]fileSum
	raw, err := os.ReadFile(s.file(sealFile))
	readable := err == nil && json.Unmarshal(raw, &found) == nil && json.Unmarshal(found.Files, &sums) == nil
	if !readable || crc32.Checksum(found.Files, castagnoli) != found.CRC {
		return nil, false, nil
	}

	for _, name := range slices.Sorted(maps.Keys(sums)) {
		if ctx.Err() != nil {
			return nil, false, context.Cause(ctx)
		}

		switch now, err := s.sum(name); {
		case errors.Is(err, fs.ErrNotExist):
			changed = append(changed, Finding{File: name, What: "it has vanished since the server stopped"})
		case errors.Is(err, syscall.EIO):
			changed = append(changed, Finding{File: name, What: unreadable})
		case err != nil:
			return nil, false, err
		case now != sums[name]:
			what := fmt.Sprintf("it has changed since the server stopped (%d bytes then, %d now)", sums[name].Size, now.Size)
			changed = append(changed, Finding{File: name, What: what})
		}
	}

	return changed, true, nil
}

func (s Store) sum(name string) (fileSum, error) {
	f, err := os.Open(s.file(name))
	if err != nil {
		return fileSum{}, err
	}
	defer f.Close()

	crc := crc32.New(castagnoli)
	size, err := io.Copy(crc, f)
	if err != nil {
		return fileSum{}, err
	}

	return fileSum{Size: size, CRC: crc.Sum32()}, nil
}
