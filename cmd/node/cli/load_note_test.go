package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/graph/client"
)

func TestSeatShowHasTheNoteOnItsRepository(t *testing.T) {
	rows := loadRows(&client.Load{RepositoryNote: new("nothing\nmatches")})
	if !slices.Equal(rows[len(rows)-1], []string{"repository", "nothing | matches"}) || !strings.Contains(seatQuery, "repositoryNote") {
		t.Errorf("got %q for %s", rows, seatQuery)
	}
}
