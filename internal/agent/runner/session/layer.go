package session

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// A layer is a compressed tar file of what has changed since the layer before. Two PAX records extend the format.
const (
	paxRemoved = "TENURE.removed" // the entry is gone
	paxOffset  = "TENURE.offset"  // the content is appended to a file of this size
)

// errDamaged means that a stored session cannot be restored, now or later.
var errDamaged = errors.New("a part of it is missing or damaged")

func writeLayer(w io.Writer, fill func(*tar.Writer) error) error {
	z, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20))
	if err != nil {
		return err
	}
	archive := tar.NewWriter(z)
	return errors.Join(fill(archive), archive.Close(), z.Close())
}

// pack writes the layer that turns base into the entries, and returns their index.
func (t tree) pack(w io.Writer, entries []entry, base index) (index, error) {
	now := make(index, len(entries))
	for _, e := range entries {
		now[e.name] = e
	}
	return now, writeLayer(w, func(archive *tar.Writer) error {
		for _, name := range slices.Backward(slices.Sorted(maps.Keys(base))) {
			if _, still := now[name]; !still {
				if err := archive.WriteHeader(&tar.Header{Name: name, PAXRecords: map[string]string{paxRemoved: "1"}}); err != nil {
					return err
				}
			}
		}
		for _, e := range entries {
			e, data, err := t.read(e)
			if now[e.name] = e; err == nil && e != base[e.name] {
				err = writeChange(archive, base[e.name], e, data)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

func writeChange(archive *tar.Writer, old, e entry, data []byte) error {
	h := &tar.Header{Name: e.name, Mode: int64(e.mode.Perm())}
	switch {
	case e.mode.IsDir():
		h.Typeflag = tar.TypeDir
	case !e.mode.IsRegular():
		h.Typeflag, h.Linkname, data = tar.TypeSymlink, string(data), nil
	case old.mode == e.mode && old.size > 0 && old.size < e.size && sha256.Sum256(data[:old.size]) == old.sum:
		h.PAXRecords, data = map[string]string{paxOffset: strconv.FormatInt(old.size, 10)}, data[old.size:]
	}
	h.Size = int64(len(data))
	if err := archive.WriteHeader(h); err != nil {
		return err
	}
	_, err := archive.Write(data)
	return err
}

// copyState writes a layer with the whole state as it is. Its size is not bounded, so it is never held in memory.
func (t tree) copyState(w io.Writer) error {
	entries, err := t.list(stateDir)
	if err != nil {
		return err
	}
	return writeLayer(w, func(archive *tar.Writer) error {
		for _, e := range entries {
			f, _, err := t.open(e.name, os.O_RDONLY)
			if err != nil {
				return err
			}
			if err = archive.WriteHeader(&tar.Header{Name: e.name, Mode: int64(e.mode), Size: e.size}); err == nil {
				_, err = io.CopyN(archive, f, e.size)
			}
			if err := errors.Join(err, f.Close()); err != nil {
				return err
			}
		}
		return nil
	})
}

// unpack applies a layer, and notes in present what exists afterwards.
func (t tree) unpack(r io.Reader, present map[string]bool) error {
	z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer z.Close()
	for archive := tar.NewReader(z); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%w: %w", errDamaged, err)
		}
		top, rest, _ := strings.Cut(h.Name, "/")
		if top != stateDir && top != workDir || rest == "" || path.Clean(h.Name) != h.Name {
			return fmt.Errorf("%w: it names %q", errDamaged, h.Name)
		}
		present[h.Name] = h.PAXRecords[paxRemoved] == ""
		if err := t.apply(h, archive); err != nil {
			return err
		}
	}
}

func (t tree) apply(h *tar.Header, content io.Reader) error {
	if err := t.mkdir(path.Dir(h.Name)); err != nil { // this also replaces a link on the way
		return err
	}
	switch {
	case h.PAXRecords[paxRemoved] != "":
		return t.root.RemoveAll(h.Name)
	case h.Typeflag == tar.TypeDir:
		return t.mkdir(h.Name)
	case h.Typeflag == tar.TypeSymlink:
		return t.symlink(h.Linkname, h.Name)
	case h.Typeflag != tar.TypeReg:
		return fmt.Errorf("%w: %q has type %q", errDamaged, h.Name, h.Typeflag)
	}
	f, err := t.create(h)
	if err != nil {
		return err
	}
	if _, err = io.Copy(f, content); err != nil && !errors.As(err, new(*fs.PathError)) {
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return errors.Join(err, f.Close(), t.own(h.Name))
}

// create opens the file that takes an entry's content.
func (t tree) create(h *tar.Header) (*os.File, error) {
	offset, appends := h.PAXRecords[paxOffset]
	if !appends {
		if err := t.root.RemoveAll(h.Name); err != nil {
			return nil, err
		}
		return t.root.OpenFile(h.Name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(h.Mode)&0o755|0o600)
	}
	if info, err := t.root.Lstat(h.Name); err != nil || !info.Mode().IsRegular() || strconv.FormatInt(info.Size(), 10) != offset {
		return nil, fmt.Errorf("%w: %q lacks its beginning", errDamaged, h.Name)
	}
	f, _, err := t.open(h.Name, os.O_WRONLY|os.O_APPEND)
	return f, err
}
