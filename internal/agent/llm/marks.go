package llm

import (
	"fmt"
	"slices"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// markField is the cache mark of OpenAI's protocols. The option of that name replaces the mark, and is not sent itself.
const markField = "prompt_cache_breakpoint"

// needsMarks matches the names of GPT-5.6 and later, also with a gateway's prefix. These models cache a part of a request
// only if it is marked. Earlier ones refuse marks, and Azure's gpt-35-turbo is one of those.
var needsMarks = lazy.Regexp(`(?i)\bgpt-(5\.([6-9]|\d\d)|[6-9](\.\d+)?)($|[-_:@])`)

// cacheMark returns the mark for c's requests in OpenAI's protocols, or nil for none.
func (c *Chat) cacheMark() any {
	mark, set := c.Options[markField]
	switch {
	case c.API == Anthropic, isNull(mark):
		return nil
	case !set && needsMarks.MatchString(c.Model):
		return object{"mode": "explicit"}
	}

	return mark
}

// markedMessages returns the indexes of the messages that get a mark. OpenAI writes three marks at most, beside its own at
// the request's end.
//
// The prompt's mark serves all conversations of a seat. The newest user message gets none, since it loses its memories and
// passages when it becomes history. The one before it ends what the next turn can read from the cache, and the one before
// that ends what the last turn has written.
func (r request) markedMessages() (marked []int) {
	if r.mark == nil {
		return nil
	}

	users := 0
	for i, m := range slices.Backward(r.messages) {
		if m.Role == User {
			users++
		}

		isPrompt := i == 0 && m.Role == System
		endsHistory := m.Role == User && (users == 2 || users == 3)
		if (isPrompt || endsHistory) && !blank(m.Content) {
			marked = append(marked, i)
		}
	}

	return marked
}

// withMark marks the end of a message's content.
func (r request) withMark(parts []object) []object {
	parts[len(parts)-1][markField] = r.mark
	return parts
}

// Limits of marksRefusedAt.
const (
	maxUnmarked = 1024
	unmarkedFor = time.Hour // a refusal may have had another cause, and gateways get upgraded
)

// marksRefusedAt says when a model last refused a mark. Other workarounds end with their conversation, but every
// conversation begins with marks, and would begin with a refusal.
var marksRefusedAt, _ = lru.New[string, time.Time](maxUnmarked) // the size is positive

// markKey includes the mark, so that one role's wrong option does not cost the other roles their cache.
func (c *Chat) markKey() string { return fmt.Sprint(c.identity(), c.cacheMark()) }

func (c *Chat) refusesMarks() bool {
	if c.cacheMark() == nil {
		return false
	}
	at, refused := marksRefusedAt.Get(c.markKey())

	return refused && time.Since(at) < unmarkedFor
}
