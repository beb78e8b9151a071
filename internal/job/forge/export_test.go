package forge

import "github.com/seat-tenure/tenure/events"

const (
	MaxMessage = maxMessage
	MaxLimited = maxLimited
)

var (
	MessageOf     = messageOf
	LimitedFor    = limitedFor
	EndOfHunk     = endOfHunk
	UpToLastError = upToLastError
)

func APIOf(repo events.RepositorySpec) string {
	at, _ := locate(repo)
	return at.api
}

// Cached adds answers that each fill a quarter of a cache, and returns the keys that it keeps.
func Cached(keys ...string) []string {
	c := newCache()
	large := answer{body: make([]byte, maxCacheBytes/4)}
	for _, key := range keys {
		c.add(key, large)
	}
	return c.answers.Keys()
}
