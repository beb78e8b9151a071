package backup

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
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
	unread []string  // what looks like a scheduled backup, but is never counted or deleted
}

// storedStamp finds what is left of a backup's name after it was copied, packed or renamed.
var storedStamp = lazy.Regexp(`\d{8}T\d{6}\.\d{3}Z-`)

// takeInventory reads a sorted listing. It passes over backups from the future, which a wrong clock has named: they
// would put off the next backup, and displace newer ones.
func takeInventory(listing []objectstore.Object, series string, now time.Time) (inv inventory) {
	for _, object := range listing {
		stamp, _, _ := strings.Cut(object.Name, "-")
		began, err := time.Parse(storedTime, stamp)
		isBackup := err == nil && object.Kind == objectstore.File && strings.HasSuffix(object.Name, storedSuffix)
		switch {
		case strings.Contains(object.Name, "/"): // operators keep backups for longer by moving them into a folder
		case !isBackup:
			if storedStamp.MatchString(object.Name) {
				inv.unread = append(inv.unread, object.Name)
			}
		case object.Name != storedName(series, began):
			inv.others++
		case began.Sub(now) <= maxSkew:
			inv.names = append(inv.names, object.Name)
			inv.newest = began
		default:
			inv.unread = append(inv.unread, object.Name)
		}
	}

	return inv
}

// surplus returns all but the newest keep backups, and never the newest.
func (inv inventory) surplus(keep int) []string {
	return inv.names[:max(0, len(inv.names)-max(keep, 1))]
}
