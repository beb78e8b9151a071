package backup

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/objects"
)

const (
	storedTime   = "20060102T150405.000Z"
	storedSuffix = ".backup.age"
	// maxSkew is how far the clocks of two nodes are expected to differ at most.
	maxSkew = time.Minute
)

// storedName names a scheduled backup. The names of a series sort by time.
func storedName(series string, began time.Time) string {
	return began.UTC().Format(storedTime) + "-" + series + storedSuffix
}

// inventory is what a store has, from the view of one series.
type inventory struct {
	names  []string  // of the series, oldest first
	newest time.Time // when the last of them began; zero if there is none
	others int       // scheduled backups of other series
}

// takeInventory reads a sorted listing. It passes over backups from the future, which a wrong clock has named: they
// would put off the next backup, and displace newer ones.
func takeInventory(listing []objects.Object, series string, now time.Time) (inv inventory) {
	for _, object := range listing {
		stamp, _, _ := strings.Cut(object.Name, "-")
		switch began, err := time.Parse(storedTime, stamp); {
		case err != nil || !strings.HasSuffix(object.Name, storedSuffix):
		case object.Name != storedName(series, began):
			inv.others++
		case began.Sub(now) <= maxSkew:
			inv.names = append(inv.names, object.Name)
			inv.newest = began
		}
	}
	return inv
}

// surplus returns all but the newest keep backups, and never the newest.
func (inv inventory) surplus(keep int) []string {
	return inv.names[:max(0, len(inv.names)-max(keep, 1))]
}
