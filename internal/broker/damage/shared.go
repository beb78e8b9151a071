package damage

import (
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/durable"
)

// sharedFile has the findings that every server of the cluster has made, until the next start. It lies among NATS's files.
const sharedFile = "SHARED"

// flawOf names bytes that are no record by what is the same on each server, which their place in a block is not. It returns
// "" if they do not tell which record they were.
func flawOf(b []byte) string {
	if len(b) < minRecord || !mayBeRecord(b) {
		return ""
	}

	return fmt.Sprintf("%d bytes from record %d on", len(b), seqOf(b))
}

// Include reports whether these findings have each flaw of another, which may be that of another server.
func (all Findings) Include(other Finding) bool {
	missing := func(flaw string) bool {
		has := func(f Finding) bool { return f.log() == other.log() && slices.Contains(f.Flaws, flaw) }
		return flaw == "" || !slices.ContainsFunc(all, has)
	}

	return len(other.Flaws) > 0 && !slices.ContainsFunc(other.Flaws, missing)
}

// Concern reports whether one of them is about that stream.
func (all Findings) Concern(stream string) bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return path.Base(f.log()) == stream })
}

// Has reports whether the store of a running server has the flaws that another server has found in its own.
func (s Store) Has(ctx context.Context, other Finding) (bool, error) {
	found, err := (&scan{store: s, strict: true, wants: All, only: other.log() + "/"}).run(ctx)

	return append(found, s.Shared()...).Include(other), err
}

// Share notes that every server has made a finding, so that Scrub passes over it. Calls must not overlap.
func (s Store) Share(f Finding) error {
	return durable.WriteJSON(s.file(sharedFile), append(s.Shared(), f))
}

// Shared returns what Share has noted. If the note cannot be read, the servers are asked again.
func (s Store) Shared() Findings {
	shared, _ := durable.ReadJSON[Findings](s.file(sharedFile))
	return shared
}

// OnlyShared reports whether Accept would give up nothing that another server has.
func (s Store) OnlyShared(found Findings) bool {
	shared := s.Shared()

	return !slices.ContainsFunc(found, func(f Finding) bool { return f.ofRaft() || !shared.Include(f) })
}
