package company

import (
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// EstateSpec holds the settings of a company's shared tasks, pages and files.
type EstateSpec struct {
	MaxSize      int64         // bytes of history and files together
	KeepVersions time.Duration // how long replaced versions stay
}

// readEstate returns nil if the document has no estate.
func readEstate(root strictyaml.Map, keepVersions time.Duration) *EstateSpec {
	spec := &EstateSpec{MaxSize: 2 << 30, KeepVersions: keepVersions}
	if n, ok := onlySetting(root, "estate", "max_size"); ok {
		spec.MaxSize = readSize(n, 1<<20, 1<<50, "a size of at least 1MiB", "2GiB")
	}
	if _, on := root.Get("estate"); !on {
		return nil
	}
	return spec
}

// onlySetting returns the value in a section that has a single key.
func onlySetting(root strictyaml.Map, section, key string) (n strictyaml.Place, ok bool) {
	if n, ok = root.Get(section); !ok {
		return n, false
	}
	fields, ok := n.Fields(key)
	if !ok {
		return n, false
	}
	return fields.Get(key)
}
