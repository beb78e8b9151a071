package damage

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/durable"
)

// LossID names these findings until a loss is accepted, so that an operator who accepts them accepts no later ones.
func (s Store) LossID(all Findings) string {
	h := sha256.New()
	last, _ := s.Accepted()
	fmt.Fprintln(h, last.At.UnixNano())
	for _, f := range all {
		sum, _ := s.sum(f.File) // it is zero for a file that has vanished or cannot be read
		fmt.Fprintln(h, f.File, f.What, sum)
	}

	return fmt.Sprintf("loss-%x", h.Sum(nil)[:4])
}

// Accept gives up what is damaged in the store of a server that does not run. It removes the bytes that are no
// records, and keeps all records around them, which NATS would cut off.
func (s Store) Accept(found Findings, now time.Time) error {
	damaged := map[string]bool{} // folders
	for _, f := range found {
		if f.ofRaft() {
			return fmt.Errorf("%s is a file of Raft, which cannot be given up; start the other servers, from which this one then copies, or restore a backup", f.File)
		}
		damaged[path.Dir(f.File)] = true
	}
	for _, dir := range s.glob(streamDirs) {
		if !damaged[dir+"/msgs"] {
			continue
		}
		if err := s.salvage(dir); err != nil {
			return err
		}
	}

	if err := durable.WriteJSON(s.in(acceptedFile), Record{At: now, What: found.String()}); err != nil {
		return err
	}

	return s.Forget()
}

// salvage leaves only records in the blocks of a stream, and has NATS count them again.
func (s Store) salvage(dir string) error {
	var highest uint64
	for _, n := range s.blockNumbers(dir) {
		file, f := blockOf(dir, n)
		b, err := os.ReadFile(s.file(file))
		if err != nil {
			return fmt.Errorf("%w; remove the file to give up its messages", err)
		}
		if compressed(b) {
			continue
		}

		var kept []byte
		ended := walk(b, f, func(at int, r record) {
			kept = append(kept, b[at:at+r.size]...)
			highest = max(highest, r.seq)
		})
		if !ended {
			return fmt.Errorf("%s is too damaged to save its other records; remove the file to give up its messages", s.file(file))
		}
		if len(kept) == len(b) {
			continue
		}
		if err := durable.WriteFile(s.file(file), kept); err != nil {
			return err
		}
	}

	// If the end is lost, only the index knows which sequences were used. NATS then finds it outdated, and keeps just that.
	indexFile := s.file(dir + "/msgs/index.db")
	index, err := os.ReadFile(indexFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if readIndex(index, path.Base(dir)) > highest {
		return nil
	}

	return remove(indexFile)
}
