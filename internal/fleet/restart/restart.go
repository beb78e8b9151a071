// Package restart lets a node prove that its earlier processes are dead, so that after a crash it need not wait for
// their leases to lapse.
//
// Each process holds the lock of its data directory while it lives. So whoever holds the same lock, under the same
// kernel, knows that all who held it before are gone. A copy of the directory, a reboot or another container has
// another Digest, and proves nothing.
//
// The directory's id alone would prove nothing, since a copy of the disk has it too. Nor would process ids, which
// are reused and mean nothing in another namespace. Several predecessors are remembered, because a process can die
// halfway through a takeover. Losing that list only costs the wait. A virtual machine that is cloned with its
// memory defeats the proof, but it has already duplicated the holder.
package restart

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const (
	// A node that crashes more than maxCrashes times in crashWindow waits, so that healthy peers get its seats.
	maxCrashes  = 3
	crashWindow = 10 * time.Minute
	// maxOwners is more than one because a process may die before it has taken over all that its predecessor held.
	maxOwners = 8
)

// Digest identifies a data directory's lock file under the running kernel. It fails on systems without procfs.
func Digest(dirID string, lock os.FileInfo) (string, error) {
	boot, bootErr := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, nsErr := os.Readlink("/proc/self/ns/pid")
	if err := errors.Join(bootErr, nsErr); err != nil {
		return "", err
	}
	file, ok := lock.Sys().(*syscall.Stat_t)
	if !ok || len(boot) == 0 {
		return "", errors.ErrUnsupported
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d %d", dirID, boot, namespace, file.Dev, file.Ino))
	return hex.EncodeToString(sum[:12]), nil // short, because every renewal carries it
}

// Record is what a data directory remembers of the processes that ran in it.
type Record struct {
	Digest  string               `json:"digest"`
	Owners  []events.Incarnation `json:"owners"`
	Running bool                 `json:"running"` // the newest owner has not stopped cleanly
	Crashes []time.Time          `json:"crashes"` // when each was noticed
}

// Start returns the record for a new process, and the owners whose leases it may take at once. If it has to wait
// although its predecessor crashed, whyNot says why. swept reports that none of the predecessors' programs is left.
func (r Record) Start(digest string, now time.Time, swept bool) (next Record, dead []events.Incarnation, whyNot string) {
	next.Digest = digest
	if r.Digest != digest {
		if r.Running {
			whyNot = "the machine was rebooted, the container replaced or the data directory copied"
		}
		return next, nil, whyNot
	}
	next.Owners = r.Owners
	next.Crashes = slices.DeleteFunc(slices.Clone(r.Crashes), func(at time.Time) bool { return now.Sub(at).Abs() >= crashWindow })
	if r.Running {
		next.Crashes = appendBounded(next.Crashes, now, maxCrashes+1)
	}
	switch {
	case !swept:
		return next, nil, "programs of an earlier process are still running"
	case next.CrashLoop():
		return next, nil, fmt.Sprintf("the node crashed more than %d times in %.0f minutes", maxCrashes, crashWindow.Minutes())
	}
	return next, r.Owners, ""
}

// CrashLoop reports whether the process that Start has returned r for follows too many crashes.
func (r Record) CrashLoop() bool { return len(r.Crashes) > maxCrashes }

// With returns the record to store before self claims anything.
func (r Record) With(self events.Incarnation) Record {
	r.Owners, r.Running = appendBounded(r.Owners, self, maxOwners), true
	return r
}

func appendBounded[T any](s []T, v T, limit int) []T {
	return append(slices.Clone(s[max(0, len(s)+1-limit):]), v)
}
