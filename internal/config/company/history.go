package company

import (
	"cmp"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// DefaultHistory is how many tokens of its conversation's earlier turns a model reads.
const DefaultHistory = 32_000

const (
	minHistory = 500
	maxHistory = 2_000_000
)

// HistoryTokens returns how many tokens of earlier turns the model reads as messages; 0 for none.
func (m ModelSpec) HistoryTokens() int { return max(0, cmp.Or(m.history, DefaultHistory)) }

func (m *ModelSpec) readHistory(n strictyaml.Place) {
	switch tokens, ok := n.Int(); {
	case !ok:
	case tokens == 0:
		m.history = -1
	case tokens < minHistory || tokens > maxHistory:
		n.Refuse("is not between 500 and 2000000; it counts tokens, not turns", "write one such as 32000, or 0 for no history")
	default:
		m.history = tokens
	}
}
