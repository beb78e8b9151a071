package archive

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// Unread is a link, folder or file that looks like a part of an archive, and that readers pass over. The format allows
// that, and without a kept head nothing else shows that the newest segments were left out.
type Unread struct {
	Name string
	Kind objectstore.Kind
}

func (u Unread) String() string {
	switch u.Kind {
	case objectstore.Link:
		return fmt.Sprintf("the link %q was not read, and may lead to a part of the archive; put the folder itself in its place", u.Name)
	case objectstore.Folder:
		return fmt.Sprintf("the folder %q looks like a part of the archive, but nothing in it was read; "+
			"segments are read only under their own names, as CHAPTER/0000000001.seg", u.Name)
	default:
		return fmt.Sprintf("the file %q looks like a part of the archive, but was not read; "+
			"segments are read only under their own names, as CHAPTER/0000000001.seg", u.Name)
	}
}

// resemblance finds what is left of a segment's or a chapter's name after it was copied, packed or renamed.
var resemblance = lazy.Regexp(`(?i)\.seg(\b|_)|\b000\d{7}\b|\d{8}T\d{6}Z-[0-9a-f]{8}`)

// findUnread picks from the entries of a sorted listing that are no segments. It names a folder once for all that it has.
func findUnread(others []objectstore.Object, chapters map[string][]Listed) (unread []Unread) {
	for _, object := range others {
		rest := object.Name
		if top, inside, ok := strings.Cut(rest, "/"); ok && chapters[top] != nil {
			rest = inside
		}

		mayHideChapters := object.Kind == objectstore.Link && !objectstore.Hidden(rest)
		isAttributes := strings.HasPrefix(path.Base(rest), "._") // which macOS writes beside each file that it copies
		if isAttributes || (!mayHideChapters && !resemblance.MatchString(rest)) {
			continue
		}

		found := Unread{object.Name, object.Kind}
		if _, below, ok := strings.Cut(rest, "/"); ok {
			found = Unread{strings.TrimSuffix(object.Name, "/"+below), objectstore.Folder}
		}
		unread = append(unread, found)
	}

	return slices.Compact(unread)
}
