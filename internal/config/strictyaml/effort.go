package strictyaml

import (
	"fmt"
	"slices"

	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// The parser's work grows with the square of four things, so this file counts them before it runs.
const (
	// For each key of a map without braces, the parser copies all later keys. All such maps of a document together may
	// cost as much as one with maxKeys.
	maxKeys      = 10_000
	maxKeyCopies = maxKeys * (maxKeys - 1) / 2

	maxEmpty     = 20_000    // values that are left out; for each, it moves the rest of the document
	maxPathBytes = 128 << 20 // it stores with each value all the keys that lead to it
	maxMarkers   = 100       // --- and ...; for each, it copies all later documents
)

// tooCostly returns the first place at which a document passes one of those limits.
func tooCostly(tokens token.Tokens) (Problem, bool) {
	markers := 0
	for _, tk := range tokens {
		if tk.Type == token.DocumentHeaderType || tk.Type == token.DocumentEndType {
			markers++
		}
		if markers > maxMarkers {
			return problemAt(tk, "has many documents", "keep one document in the file"), true
		}
	}

	isComment := func(tk *token.Token) bool { return tk.Type == token.CommentType }
	documents, _ := parser.CreateGroupedTokens(slices.DeleteFunc(slices.Clone(tokens), isComment)) // the parser reports the same error

	var e effort
	for _, document := range documents {
		e.open = []collection{{}}
		for _, tk := range document.Group.Tokens {
			e.add(tk)
			if message, fix := e.excess(); message != "" {
				return problemAt(tk.RawToken(), message, fix), true
			}
		}
	}

	return Problem{}, false
}

// An effort estimates what the tokens so far cost the parser.
type effort struct {
	open       []collection // around the current token; the first is the document, and is never closed
	wantsValue bool         // the previous token was a dash, or a key without its value

	keyCopies, empty, pathBytes int
}

// A collection is a map or a list whose end has not been seen yet.
type collection struct {
	// indent is twice the column of its entries, and one more for a list, which may begin in the column of its key.
	// It is 0 for brackets and braces, which no indentation closes.
	indent  int
	braces  bool
	entries int
	path    int // bytes of the keys that lead to its current entry
}

const indexBytes = len("[0]")

func (e *effort) add(tk *parser.Token) {
	group := tk.GroupType()
	kind := tk.Type()

	switch {
	case group == parser.TokenGroupMapKey:
		e.keyCopies += e.beginEntry(2*tk.Column(), textBytes(tk))
	case group == parser.TokenGroupMapKeyValue:
		e.keyCopies += e.beginEntry(2*tk.Column(), textBytes(tk.Group.First()))
	case kind == token.SequenceEntryType:
		e.beginEntry(2*tk.Column()+1, indexBytes)
	case kind == token.SequenceStartType, kind == token.MappingStartType:
		e.open = append(e.open, collection{braces: kind == token.MappingStartType, path: e.innermost().path})
	case kind == token.CollectEntryType:
		e.closeFrom(1)
	case kind == token.SequenceEndType, kind == token.MappingEndType:
		e.closeFrom(1)
		e.open = e.open[:max(1, len(e.open)-1)]
	case e.innermost().braces: // a key without a colon, as in {a, b}
		e.empty++
	}

	e.wantsValue = group == parser.TokenGroupMapKey || kind == token.SequenceEntryType
	e.pathBytes += e.innermost().path
}

func (e *effort) innermost() collection { return e.open[len(e.open)-1] }

// beginEntry returns how many entries the collection had before.
func (e *effort) beginEntry(indent, nameBytes int) (earlier int) {
	if closed := e.closeFrom(indent); closed.indent == indent {
		earlier = closed.entries
	}
	e.open = append(e.open, collection{indent: indent, entries: earlier + 1, path: e.innermost().path + nameBytes})

	return earlier
}

// closeFrom closes the collections with at least that indent, and returns the outermost of them.
func (e *effort) closeFrom(indent int) (closed collection) {
	if e.wantsValue && e.innermost().indent >= indent {
		e.empty++
	}
	for len(e.open) > 1 && e.innermost().indent >= indent {
		closed = e.innermost()
		e.open = e.open[:len(e.open)-1]
	}

	return closed
}

// excess describes the limit that has been passed, if any.
func (e *effort) excess() (message, fix string) {
	switch {
	case e.keyCopies > maxKeyCopies:
		return fmt.Sprintf("has too many keys: at most %d are read in one map, and fewer if several maps are large", maxKeys),
			"remove some, or write large maps within {}, as in JSON"
	case e.empty > maxEmpty:
		return fmt.Sprintf("has over %d keys or list items without a value", maxEmpty), "remove them, or write their values, such as null or {}"
	case e.pathBytes > maxPathBytes:
		return "has too many values below long or deeply nested keys", "shorten the keys, or write it flatter"
	}

	return "", ""
}

func textBytes(tk *parser.Token) (n int) {
	if tk.Group == nil {
		return len(tk.RawToken().Value)
	}
	for _, part := range tk.Group.Tokens {
		n += textBytes(part)
	}

	return n
}
