package subprocess

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
)

// markName is the environment variable that every process of a run carries, so
// that the node that comes after a killed one can tell its processes from others'.
const markName = "TENURE_CHILD"

// Mark says whose children the processes of a node are.
type Mark struct {
	// DataDir identifies the data directory. Only the holder of its lock may call
	// processes that are marked with it leftovers.
	DataDir string
	// Incarnation is the process that started them.
	Incarnation string
	// Started remembers them; nil: they are forgotten when their run returns.
	Started *Started
}

// runs numbers the runs of this process: two of them never share a mark.
var runs atomic.Uint64

// forRun is the mark of one run: data directory, incarnation, owner, epoch and a
// number, each closed by a slash so that no mark is another's prefix by chance.
func (m Mark) forRun(of string, epoch uint64) (string, error) {
	if err := errors.Join(markPart("data directory id", m.DataDir), markPart("incarnation", m.Incarnation), markPart("owner", of)); err != nil {
		return "", err
	}
	return fmt.Sprintf("%s/%s/%s/%d/%d/", m.DataDir, m.Incarnation, of, epoch, runs.Add(1)), nil
}

// ownerOf is whose run the mark names, see Program.Of.
func ownerOf(mark string) string {
	for range 2 {
		mark = mark[strings.IndexByte(mark, '/')+1:]
	}
	owner, _, _ := strings.Cut(mark, "/")
	return owner
}

func markPart(what, s string) error {
	if s == "" || strings.ContainsAny(s, "/\x00") {
		return fmt.Errorf("%s %q cannot mark a process: it must be neither empty nor contain '/'", what, s)
	}
	return nil
}
