package documents

import (
	"testing"
	"time"
)

const MaxPage = maxPage

var (
	PagePath = pagePath
	Split    = split
	HTMLText = htmlText
)

// InterpretFor must be called before the tests run in parallel.
func InterpretFor(t *testing.T, d time.Duration) {
	before := interpretFor
	interpretFor = d
	t.Cleanup(func() { interpretFor = before })
}
