package forge

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const maxTexts = 16384

// A textVersion is the title and body of an issue, as a client has seen them.
type textVersion struct {
	digest string
	since  time.Time // the issue's Updated when they were first seen
	edited bool      // the client had seen others before
}

// texts remembers the newest version of each issue. Neither forge's REST API lists edits, and Updated cannot replace that: it
// also moves for a comment, and hides an edit that follows a labelling in the same second.
type texts struct {
	mu       sync.Mutex
	versions *simplelru.LRU[int, textVersion]
	listed   time.Time // changes before this have been noted
	// expires is on the node's clock. After a gap in the polls, a text may have been changed and changed back.
	expires time.Time
}

func (t *texts) note(i Issue) textVersion {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.versions == nil {
		t.versions, _ = simplelru.NewLRU[int, textVersion](maxTexts, nil) // only a size below 1 fails
	}

	v, seen := t.versions.Get(i.Number)
	if digest := events.DigestAll(i.Title, i.Body); digest != v.digest {
		v = textVersion{digest: digest, since: timing.Later(v.since, i.Updated), edited: seen}
		t.versions.Add(i.Number, v)
	}

	return v
}

// versionOf is note, unless the versions have expired.
func (t *texts) versionOf(i Issue) textVersion {
	t.mu.Lock()
	expired := time.Now().After(t.expires)
	t.mu.Unlock()

	v := t.note(i)
	if expired {
		v.since = i.Updated
	}

	return v
}

// begin returns from when on changes have to be listed. It forgets versions that have expired.
func (t *texts) begin() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Now().After(t.expires) {
		t.versions = nil
		t.listed = time.Time{}
	}

	return t.listed
}

// end records a listing that has succeeded.
func (t *texts) end(newest time.Time, validFor time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.listed = timing.Later(t.listed, newest)
	t.expires = time.Now().Add(validFor)
}

// TextPrecedes reports whether an issue from Client.Issue had its title and body before an event. Within the event's own second,
// that is assumed only if no edit is known.
func (i Issue) TextPrecedes(event time.Time) bool {
	v := i.version
	return v.digest != "" && (v.since.Before(event) || v.since.Equal(event) && !v.edited)
}

// NoteTexts reads the open issues that have changed since the last call, so that their texts are known before they are labelled.
// They are forgotten unless it is called again within validFor.
func (c *Client) NoteTexts(ctx context.Context, validFor time.Duration) error {
	path := c.at("/issues?state=open")
	if c.gitea {
		path += "&type=issues"
	}
	if since := c.texts.begin(); !since.IsZero() {
		path += "&since=" + since.UTC().Format(time.RFC3339)
	}

	// Each page is noted as it comes, so the newest issues are known even if the list is too long.
	var newest time.Time
	_, err := listIn(ctx, c, path, byTotal, func(page []Issue) []struct{} {
		for _, i := range page {
			c.texts.note(i)
			newest = timing.Later(newest, i.Updated)
		}
		return make([]struct{}, len(page))
	})
	if err != nil && !errors.Is(err, ErrTooLong) {
		return err
	}

	c.texts.end(newest, validFor)

	return nil
}
