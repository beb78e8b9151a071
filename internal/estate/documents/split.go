package documents

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	maxPage  = 8 << 10 // bytes of a document or section that stay together
	maxPages = 2000    // of a document
	maxTitle = 200     // bytes of a heading that are repeated above its sections
)

// A Page is what a sync wants a path to have.
type Page struct{ Path, Text string }

type heading struct {
	at, end int // of its lines
	level   int
	title   string
}

func (h heading) String() string {
	return strings.Repeat("#", h.level) + " " + shorten.Bytes(h.title, maxTitle, shorten.Ellipsis) + "\n\n"
}

// blocks knows only headings and what can hide one. Lists and quotes can be nested deeply enough to take minutes.
var blocks = parser.NewParser(parser.WithBlockParsers(
	util.Prioritized(parser.NewSetextHeadingParser(), 1), util.Prioritized(parser.NewThematicBreakParser(), 2),
	util.Prioritized(parser.NewCodeBlockParser(), 3), util.Prioritized(parser.NewATXHeadingParser(), 4),
	util.Prioritized(parser.NewFencedCodeBlockParser(), 5), util.Prioritized(parser.NewParagraphParser(), 6),
))

// headingsOf returns those of a text in Markdown.
func headingsOf(markdown string) (all []heading) {
	_, skipped := records.FrontMatter(markdown)
	source := []byte(markdown[skipped:])
	for node := blocks.Parse(text.NewReader(source)).FirstChild(); node != nil; node = node.NextSibling() {
		h, ok := node.(*ast.Heading)
		if !ok || h.Lines().Len() != 1 { // more lines are a paragraph or a list above a rule
			continue
		}
		line := h.Lines().At(0)
		at := strings.LastIndexByte(markdown[:skipped+line.Start], '\n') + 1
		end := lineEnd(markdown, at)
		if !strings.HasPrefix(strings.TrimSpace(markdown[at:end]), "#") {
			end = lineEnd(markdown, end) // its underline
		}
		all = append(all, heading{at, end, h.Level, strings.TrimSpace(string(line.Value(source)))})
	}
	return all
}

func lineEnd(text string, from int) int {
	if i := strings.IndexByte(text[from:], '\n'); i >= 0 {
		return from + i + 1
	}
	return len(text)
}

// splitter collects the pages of one document.
type splitter struct {
	path, text string
	title      string // in the front matter
	pages      []Page
	taken      map[string]bool
	titles     map[string]int // how many headings have each
}

// split returns a short document as one page at path. A long one is split at its highest headings, and each section that
// is still too long at the next ones. Their pages lie below path, and begin with the title and the headings that they are under.
func split(path, markdown string) ([]Page, error) {
	if len(markdown) <= maxPage {
		return []Page{{path, markdown}}, nil
	}
	s := splitter{path: path, text: markdown, taken: map[string]bool{}, titles: map[string]int{}}
	s.title, _ = records.FrontMatter(markdown)

	headings := headingsOf(markdown)
	for _, h := range headings {
		s.titles[h.title]++
	}
	s.section(nil, 0, len(markdown), headings)
	if len(s.pages) > maxPages {
		return nil, fmt.Errorf("it would make more than %d pages; divide it into several documents", maxPages)
	}
	return s.pages, nil
}

// section adds the text between from and to. trail has the headings that it is under, its own last, and inner those within.
func (s *splitter) section(trail []heading, from, to int, inner []heading) {
	if to-from <= maxPage || len(inner) == 0 {
		s.add(trail, from, to)
		return
	}
	top := slices.MinFunc(inner, func(a, b heading) int { return cmp.Compare(a.level, b.level) }).level
	isTop := func(h heading) bool { return h.level == top }
	first, body := slices.IndexFunc(inner, isTop), from
	if len(trail) > 0 {
		body = trail[len(trail)-1].end
	}
	if strings.TrimSpace(s.text[body:inner[first].at]) != "" { // else its sections have all that it says
		s.section(trail, from, inner[first].at, inner[:first])
	}
	for rest := inner[first:]; len(rest) > 0; {
		end, next := to, 1+slices.IndexFunc(rest[1:], isTop)
		if next == 0 {
			next = len(rest)
		} else {
			end = rest[next].at
		}
		s.section(append(slices.Clip(trail), rest[0]), rest[0].at, end, rest[1:next])
		rest = rest[next:]
	}
}

// add adds a section as one page, or in parts if it is too long.
func (s *splitter) add(trail []heading, from, to int) {
	if len(s.pages) > maxPages {
		return
	}

	above, own := s.headingsAbove(trail)
	path, partOf := s.path, s.path+"/"
	if len(trail) > 0 {
		path = s.free(s.path + "/" + s.nameOf(trail[len(trail)-1], to))
		partOf = path + "-"
	}

	for i, piece := range records.Pieces(s.text[from:to], maxPage) {
		if i == 0 {
			s.pages = append(s.pages, Page{path, above + strings.TrimSpace(piece.Text) + "\n"})
		} else if strings.TrimSpace(piece.Text) != "" {
			part := strings.TrimSpace(strings.TrimPrefix(piece.Lead, own) + piece.Text) // the heading may be what introduces a table
			s.pages = append(s.pages, Page{s.free(fmt.Sprint(partOf, "part-", i+1)), above + own + part + "\n"})
		}
	}
}

// headingsAbove returns the headings that a section is under, and its own. The title in the front matter counts as the
// highest heading, unless that says the same.
func (s *splitter) headingsAbove(trail []heading) (above, own string) {
	if s.title != "" && (len(trail) == 0 || !strings.EqualFold(trail[0].title, s.title)) {
		own = heading{level: 1, title: s.title}.String()
	}
	for _, h := range trail {
		above += own
		own = h.String()
	}

	return above, own
}

// nameOf names a section that ends at to. Sections with the same heading are told apart by their first line, since a number
// would pass to another section when one is inserted.
func (s *splitter) nameOf(h heading, to int) string {
	if s.titles[h.title] == 1 {
		return sectionName(h.title)
	}
	first, _, _ := strings.Cut(strings.TrimSpace(s.text[h.end:to]), "\n")
	return sectionName(h.title + " " + shorten.Bytes(first, maxTitle, ""))
}

// free returns the path, or the path with a number if a page has it already.
func (s *splitter) free(path string) string {
	free := path
	for n := 2; s.taken[free]; n++ {
		free = fmt.Sprint(path, "-", n)
	}
	s.taken[free] = true
	return free
}
