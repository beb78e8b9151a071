package evidence

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/history/archive"
)

// A Chapter says how far a chapter was verified.
type Chapter struct {
	Name    string    `json:"name"`
	From    time.Time `json:"from"`
	Through time.Time `json:"through"`
	Head    string    `json:"head"`
}

func (c Chapter) String() string {
	return fmt.Sprintf("chapter %s, from %s through %s", c.Name, c.From.UTC().Format(time.RFC3339), c.Through.UTC().Format(time.RFC3339))
}

func describe(c archive.Chapter) Chapter {
	return Chapter{Name: c.Name, From: c.From, Through: c.Through, Head: c.Head}
}

// describeAll leaves out the chapters of which nothing was verified.
func describeAll(read []archive.Chapter) []Chapter {
	chapters := []Chapter{}
	for _, c := range read {
		if c.Segments > 0 {
			chapters = append(chapters, describe(c))
		}
	}
	return chapters
}

// verifyAll is Reader.Verify, and also counts as damage a chapter of another fleet, such as a test fleet with the same key.
func verifyAll(ctx context.Context, from *archive.Reader, heads []string, each func(*archive.Segment) error) ([]archive.Chapter, []*archive.Damage, error) {
	chapters, damages, err := from.Verify(ctx, heads, each)
	return chapters, append(damages, otherFleets(chapters)...), err
}

// otherFleets reports the chapters that another fleet wrote than the oldest one. Nothing says which fleet is the right one.
func otherFleets(chapters []archive.Chapter) (damages []*archive.Damage) {
	var first archive.Chapter
	for _, c := range chapters {
		if first.Segments == 0 {
			first = c
		}
		if c.Segments > 0 && c.CreatedAt != first.CreatedAt {
			why := "chapter " + first.Name + " comes from another fleet; move one of them away, since each fleet needs its own store"
			damages = append(damages, &archive.Damage{Chapter: c.Name, Number: 1, Why: why})
		}
	}
	return damages
}

func firstDamage(damages []*archive.Damage) error {
	if len(damages) == 0 {
		return nil
	}
	return fmt.Errorf("the archive is damaged, as `tenure audit --archive` shows in full: %w", damages[0])
}
