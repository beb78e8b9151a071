package company

import (
	"cmp"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// RetentionSpec says how long the fleet keeps what turns leave behind, and how much of it.
type RetentionSpec struct {
	Turns     time.Duration // of records, sessions and attachments; 0 keeps no records
	TurnsSize int64         // bytes of records
	FilesSize int64         // bytes of attachments and sessions
}

// Retention returns the company's retention, with the defaults for what its document leaves out.
func (c Company) Retention() RetentionSpec { return cmp.Or(c.retention, defaultRetention) }

var defaultRetention = RetentionSpec{Turns: 720 * time.Hour, TurnsSize: 5 << 30, FilesSize: 5 << 30}

// readRetention returns the zero spec if the document leaves all to the defaults. versions is the estate's.
func readRetention(root strictyaml.Map) (_ RetentionSpec, versions time.Duration) {
	spec, versions := defaultRetention, 30*24*time.Hour
	section, ok := root.Get("retention")
	if !ok {
		return RetentionSpec{}, versions
	}
	fields, ok := section.Fields("versions", "turns", "turns_size", "files_size")
	if !ok {
		return RetentionSpec{}, versions
	}
	if n, ok := fields.Get("versions"); ok {
		if versions, ok = n.Duration(); ok && versions < time.Second {
			n.Refuse("is less than 1s", "write one such as 720h")
		}
	}
	if n, ok := fields.Get("turns"); ok {
		spec.Turns = readKeep(n)
	}
	if n, ok := fields.Get("turns_size"); ok {
		spec.TurnsSize = readSize(n, 1<<20, 1<<50, "a size of at least 1MiB", "5GiB")
	}
	if n, ok := fields.Get("files_size"); ok {
		spec.FilesSize = readSize(n, 1<<20, 1<<50, "a size of at least 1MiB", "5GiB")
	}
	return spec, versions
}

func readKeep(n strictyaml.Place) time.Duration {
	if text, ok := n.Scalar(); !ok || text == "0" {
		return 0
	}
	keep, ok := n.Duration()
	if ok && keep != 0 && keep < time.Second {
		n.Refuse("is less than 1s", "write one such as 720h, or 0 to keep no records")
	}
	return keep
}
