package strictyaml

import "iter"

// NeedsLevel records that builds below that feature level would refuse the value, or read it differently.
func (n Place) NeedsLevel(level int) {
	if level > n.v.level {
		n.v.level = level
		n.v.older = "" // another spelling would not avoid this level
	}
}

// NeedsLevelUnless is NeedsLevel for a value that those builds read alike if it is spelled as older.
func (n Place) NeedsLevelUnless(level int, older string) {
	n.NeedsLevel(level)
	n.v.older = older
}

// OlderSpelling returns what NeedsLevelUnless recorded for the value, "" for nothing.
func (n Place) OlderSpelling() string { return n.v.older }

// Level returns the highest level that NeedsLevel recorded for the value, 0 for none.
func (n Place) Level() int { return n.v.level }

// Children yields the values of a map with their keys, or those of a list with "". It reports nothing.
func (n Place) Children() iter.Seq2[string, Place] {
	return func(yield func(string, Place) bool) {
		for i := range n.v.list {
			if !yield("", n.item(i)) {
				return
			}
		}
		for _, e := range n.v.entries {
			if !yield(e.key, n.child(e)) {
				return
			}
		}
	}
}
