package markdown

import "testing"

// BreakParser makes the parser panic until the test ends.
func BreakParser(t *testing.T) {
	whole := replyParser
	t.Cleanup(func() { replyParser = whole })
	replyParser = nil
}
