package markdown

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// replyParser reads the Markdown of replies. A reply may just as well be plain text, so it lacks the rules of
// CommonMark that would change such text: HTML (<order number>), underlined headings (the "--" above a signature), and
// link definitions ("[1]: note"). The priorities are goldmark's own.
var replyParser = parser.NewParser(
	parser.WithBlockParsers(
		util.Prioritized(parser.NewThematicBreakParser(), 200),
		util.Prioritized(except(parser.NewListParser(), `\+`), 300), // + 4.90 for postage
		util.Prioritized(numberedItems{parser.NewListItemParser()}, 400),
		util.Prioritized(parser.NewCodeBlockParser(), 500),
		util.Prioritized(except(parser.NewATXHeadingParser(), `[#\s]+$`), 600),
		util.Prioritized(except(parser.NewFencedCodeBlockParser(), notFence), 700),
		util.Prioritized(except(parser.NewBlockquoteParser(), `>\s*[=\d\p{Sc}]`), 800), // > 5 kg
		util.Prioritized(parser.NewParagraphParser(), 1000),
	),
	parser.WithInlineParsers(
		util.Prioritized(parser.NewCodeSpanParser(), 100),
		util.Prioritized(parser.NewLinkParser(), 200),
		util.Prioritized(webAutoLinks{parser.NewAutoLinkParser()}, 300),
		util.Prioritized(windowsPaths{}, 400),
		util.Prioritized(emphasis{}, 500),
		util.Prioritized(extension.NewLinkifyParser(), 999),
	),
	parser.WithParagraphTransformers(util.Prioritized(wholeTables{extension.NewTableParagraphTransformer()}, 200)),
	parser.WithASTTransformers(util.Prioritized(extension.NewTableASTTransformer(), 0)),
)

// notFence matches ~~~ Sale ~~~, and a fence before words that are no language's name, which neither part would show.
const notFence = "~|`+\\s*([^`\\sa-zA-Z]|[^`\\s]+\\s+\\S)"

// except returns a parser that opens no block at a line which begins with the pattern.
func except(p parser.BlockParser, pattern string) parser.BlockParser {
	return exception{p, lazy.Regexp(`^\s*(?:` + pattern + `)`)}
}

type exception struct {
	parser.BlockParser
	line *lazy.Pattern
}

func (e exception) Open(parent ast.Node, reader text.Reader, pc parser.Context) (ast.Node, parser.State) {
	if line, _ := reader.PeekLine(); e.line.Match(line) {
		return nil, parser.NoChildren
	}
	return e.BlockParser.Open(parent, reader, pc)
}

// numberedItems keeps the number of each item, or the dates "3. Mai" and "7. Juni" would count 3, 4.
type numberedItems struct{ parser.BlockParser }

var itemNumber = lazy.Regexp(`^\s*(\d+)`)

func (p numberedItems) Open(parent ast.Node, reader text.Reader, pc parser.Context) (ast.Node, parser.State) {
	line, _ := reader.PeekLine()
	item, state := p.BlockParser.Open(parent, reader, pc)
	if number := itemNumber.FindSubmatch(line); item != nil && number != nil {
		item.SetAttributeString("value", number[1])
	}
	return item, state
}

// wholeTables makes no table whose rule lacks a bar, as the "--" above a signature does, or which would drop the last
// cells of a row.
type wholeTables struct{ parser.ParagraphTransformer }

var tableRule = lazy.Regexp(`(?m)^[ \t|:]*-[ \t|:-]*$`)

func (t wholeTables) Transform(p *ast.Paragraph, reader text.Reader, pc parser.Context) {
	lines := p.Lines().Value(reader.Source())
	for _, at := range tableRule.FindAllIndex(lines, -1) {
		rule := lines[at[0]:at[1]]
		if !bytes.ContainsRune(rule, '|') {
			return
		}
		for row := range bytes.Lines(lines[at[1]:]) {
			if cells(row) > cells(rule) {
				return
			}
		}
	}
	t.ParagraphTransformer.Transform(p, reader, pc)
}

func cells(row []byte) int {
	bar := []byte("|")
	row = bytes.ReplaceAll(bytes.TrimSpace(row), []byte(`\|`), []byte(" "))
	return bytes.Count(bytes.TrimSuffix(bytes.TrimPrefix(row, bar), bar), bar) + 1
}

// webAutoLinks reads <https://shop.example>, and leaves <order:7> and <ada@shop.example> as they are.
type webAutoLinks struct{ parser.InlineParser }

func (p webAutoLinks) Parse(parent ast.Node, block text.Reader, pc parser.Context) ast.Node {
	if line, _ := block.PeekLine(); !bytes.HasPrefix(line, []byte("<http://")) && !bytes.HasPrefix(line, []byte("<https://")) {
		return nil
	}
	return p.InlineParser.Parse(parent, block, pc)
}

// windowsPaths keeps the backslashes of C:\_data\*.pdf, which would be escapes.
type windowsPaths struct{}

func (windowsPaths) Trigger() []byte { return []byte(`\`) }

const maxPath = 260 // as on Windows

// inPath matches a text that ends within a word that has a drive, or a backslash that escapes nothing.
var inPath = lazy.Regexp(`(\b[A-Za-z]:\\|\\[\pL\pN])\S*$`)

func (windowsPaths) Parse(_ ast.Node, block text.Reader, _ parser.Context) ast.Node {
	_, at := block.PeekLine()
	if !inPath.Match(block.Source()[max(at.Start-maxPath, 0) : at.Start+1]) {
		return nil
	}
	block.Advance(1)
	return literal(`\`)
}

// emphasis reads *, _ and ~~ around words, and leaves them in 2*9*3, 9 €*, __init__ and 3~5.
type emphasis struct{}

func (emphasis) Trigger() []byte { return []byte("*_~") }

var (
	inWord   = lazy.Regexp(`^[.@/]?[\pL\pN]`) // what follows a mark within a word, a file's name or an address
	codeName = lazy.Regexp(`^__\w+__`)
)

func (emphasis) Parse(_ ast.Node, block text.Reader, pc parser.Context) ast.Node {
	before := block.PrecendingCharacter()
	line, segment := block.PeekLine()
	d := parser.ScanDelimiter(line, before, 1, pairing{line[0], block.Source()})
	rest := line[d.Length:]
	after, _ := utf8.DecodeRune(rest)
	switch {
	case d.Length > 3, d.Char == '~' && d.Length != 2, codeName.Match(line), unicode.IsDigit(before) && unicode.IsDigit(after):
		d.CanOpen, d.CanClose = false, false
	case d.Char == '_', d.Length != 2: // two asterisks also count within words, since some scripts have no spaces
		d.CanOpen = d.CanOpen && (unicode.In(before, unicode.White_Space, unicode.Ps, unicode.Pi) || strings.ContainsRune(`*_~"'|`, before))
		d.CanClose = d.CanClose && !inWord.Match(rest)
	}
	d.Segment = segment.WithStop(segment.Start + d.Length)
	block.Advance(d.Length)
	pc.PushDelimiter(d)
	return d
}

// pairing is the parser.DelimiterProcessor of one mark.
type pairing struct {
	mark   byte
	source []byte
}

func (p pairing) IsDelimiter(b byte) bool { return b == p.mark }

func (p pairing) CanOpenCloser(opener, closer *parser.Delimiter) bool {
	if opener.Char != closer.Char {
		return false
	}
	// Single marks on two lines are rather a footnote and its sign.
	return opener.OriginalLength > 1 || bytes.IndexByte(p.source[opener.Segment.Stop:closer.Segment.Start], '\n') < 0
}

func (p pairing) OnMatch(length int) ast.Node {
	if p.mark == '~' {
		return extast.NewStrikethrough()
	}
	return ast.NewEmphasis(length)
}
