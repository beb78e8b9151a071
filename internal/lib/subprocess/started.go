package subprocess

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Started remembers every run of a program until nothing of it is left. Searching the
// process table instead would miss what became another user's: that shows no mark, and
// on some machines not even itself.
//
// It keeps the runs in its directory, too, for the node that comes after one that was
// killed. The zero value has no directory.
type Started struct {
	// Lasts is set before the first run; nil: programs belong to no lease.
	Lasts Lasts
	// Fresh is set before the first run; nil: no program is paused. It returns how much longer the pulse of an owner is
	// fresh, which may be negative. If quick is false, keepers are told nothing, and stay with the deadline that they know.
	Fresh func(owner string) (left time.Duration, quick bool)

	leased  leased
	pool    keeperPool
	witness atomic.Pointer[Witness] // nil for none

	dir  string
	boot string

	mu   sync.Mutex
	runs map[string]map[string]*run // by owner and mark
}

// run is what is remembered of one. Started.mu guards all but the mark.
type run struct {
	mark    string
	program process   // zero before it runs; it began a session
	known   []process // its keeper, and the processes that the last look found
	file    string    // "" for none
	// unwaited is the run's keeper if it is a child of this process that is not waited for
	// any more, 0 for none.
	unwaited int
	expected atomic.Bool // see Child.Expect
}

// runFile is a run as its file has it.
type runFile struct {
	Boot    string    `json:"boot"`
	Mark    string    `json:"mark"`
	Program process   `json:"program"`
	Known   []process `json:"known"`
}

// OpenStarted reads what a predecessor started and did not see the end of. Call it with
// the lock of the data directory held.
func OpenStarted(dir string) (*Started, error) {
	s := &Started{dir: dir, boot: thisBoot()}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		path, was := filepath.Join(dir, f.Name()), runFile{}
		raw, err := os.ReadFile(path)
		// A file that is not whole is from before its program started, or was cut off by
		// an end of the machine, which ended the processes as well.
		if err == nil && json.Unmarshal(raw, &was) == nil && was.Boot == s.boot && was.Mark != "" {
			s.add(&run{mark: was.Mark, program: was.Program, known: was.Known, file: path})
			continue
		}
		if err := errors.Join(err, os.Remove(path)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *Started) add(r *run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runs == nil {
		s.runs = map[string]map[string]*run{}
	}
	owner := ownerOf(r.mark)
	if s.runs[owner] == nil {
		s.runs[owner] = map[string]*run{}
	}
	s.runs[owner][r.mark] = r
}

// begin remembers a run whose keeper is about to start its program.
func (s *Started) begin(r *run, keeper process) error {
	s.mu.Lock()
	r.known = []process{keeper}
	err := s.write(r, overwrite)
	s.mu.Unlock()
	s.add(r)
	return err
}

// began notes that the run's program runs, for a successor too.
func (s *Started) began(r *run, program process) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.program = program
	return s.write(r, overwrite)
}

// write keeps the run for a successor. The caller holds s.mu.
func (s *Started) write(r *run, store func(path string, raw []byte) error) error {
	if s.dir == "" {
		return nil
	}
	raw, err := json.Marshal(runFile{s.boot, r.mark, r.program, r.known})
	if err != nil {
		return err
	}
	if r.file == "" {
		_, name, _ := strings.Cut(strings.TrimSuffix(r.mark, "/"), "/")
		r.file = filepath.Join(s.dir, strings.ReplaceAll(name, "/", "."))
	}
	return store(r.file, raw)
}

func replace(path string, raw []byte) error {
	if err := os.WriteFile(path+".new", raw, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// overwrite stores a short record that is at least as long as the one before. A kill cannot split its one write, and
// unlike replace it does not make ext4 flush the file.
func overwrite(path string, raw []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(raw)
	return errors.Join(err, f.Close())
}

// update replaces what is known of the run by what look makes of it, and forgets a run
// that has no process left.
func (s *Started) update(r *run, look func(program process, known []process) []process) []process {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := r.known
	r.known = look(r.program, slices.Clone(before))
	if len(r.known) == 0 {
		s.drop(r)
	} else if !slices.EqualFunc(before, r.known, func(a, b process) bool { return a.pid == b.pid && a.start == b.start }) {
		_ = s.write(r, replace) // the file as it was usually leads a successor to the rest
	}
	return r.known
}

// unwaited stops waiting for the run's keeper; drop reaps it.
func (s *Started) unwaited(r *run, keeper *os.Process) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.unwaited = keeper.Pid
	_ = keeper.Release()
}

// forget drops a run that has no process left.
func (s *Started) forget(r *run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drop(r)
}

func (s *Started) drop(r *run) {
	owner := ownerOf(r.mark)
	if delete(s.runs[owner], r.mark); len(s.runs[owner]) == 0 {
		delete(s.runs, owner)
	}
	r.known = nil // a look under way must not follow the keeper to its next program
	if r.file != "" {
		_ = os.Remove(r.file) // a successor that reads it finds nothing of the run either
	}
	if r.unwaited != 0 {
		_, _ = unix.Wait4(r.unwaited, nil, unix.WNOHANG, nil)
		r.unwaited = 0 // the id may be another child's next
	}
}

// of lists the runs of an owner, of this process and of those before it.
func (s *Started) of(owner string) []*run {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.runs[owner]))
}

// adopt remembers the runs that only marks tell of: a node that was killed in the moment
// of a start, or could not write, left no file.
func (s *Started) adopt(dataDirID string) error {
	table, err := processTable()
	if err != nil {
		return err
	}
	delete(table, os.Getpid())
	for pid := range table {
		mark := markOf(pid)
		if _, known := s.runs[ownerOf(mark)][mark]; !known && strings.HasPrefix(mark, dataDirID+"/") {
			s.add(&run{mark: mark})
		}
	}
	return nil
}

// MarshalJSON keeps what names a process for ever.
func (p process) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "[%d,%d]", p.pid, p.start), nil
}

// UnmarshalJSON reads what MarshalJSON wrote.
func (p *process) UnmarshalJSON(raw []byte) error {
	var of [2]uint64
	err := json.Unmarshal(raw, &of)
	p.pid, p.start = int(of[0]), of[1]
	return err
}
