package email

import (
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

const maxLink = 500

// htmlToText renders HTML as a client's plain alternative would. It builds no tree, so nesting costs nothing.
func htmlToText(markup string) string {
	var r renderer
	for z := html.NewTokenizer(strings.NewReader(markup)); z.Next() != html.ErrorToken; {
		switch t := z.Token(); t.Type {
		case html.TextToken:
			if !r.hidden {
				r.text(t.Data)
			}
		case html.StartTagToken, html.SelfClosingTagToken:
			r.open(t)
		case html.EndTagToken:
			r.end(t.DataAtom)
		default:
		}
	}
	return r.out.String()
}

type renderer struct {
	out       strings.Builder
	midLine   bool // the current line has text
	space     bool // a space is due before more
	hidden    bool
	quotes    int
	pre       int
	lists     []list // those that are open, the innermost last
	link      string
	linkStart int
}

type list struct {
	numbered bool
	next     int
}

// marker returns what begins an item. People refer to an item by its number.
func (r *renderer) marker() string {
	if len(r.lists) == 0 || !r.lists[len(r.lists)-1].numbered {
		return "- "
	}
	l := &r.lists[len(r.lists)-1]
	l.next++
	return strconv.Itoa(l.next-1) + ". "
}

func (r *renderer) open(t html.Token) {
	switch r.boundary(t.DataAtom); t.DataAtom {
	case atom.Script, atom.Style, atom.Title:
		r.hidden = true
	case atom.Br:
		r.newline()
	case atom.Blockquote:
		r.quotes++
	case atom.Pre:
		r.pre++
	case atom.Ul, atom.Ol:
		start, err := strconv.ParseInt(attribute(t, "start"), 10, 16)
		if err != nil {
			start = 1
		}
		r.lists = append(r.lists, list{numbered: t.DataAtom == atom.Ol, next: int(start)})
	case atom.Li:
		r.text(r.marker())
	case atom.Img:
		if alt := attribute(t, "alt"); alt != "" {
			r.text("[" + alt + "]")
		}
	case atom.A:
		r.link, r.linkStart = attribute(t, "href"), r.out.Len()
	default:
	}
}

func (r *renderer) end(tag atom.Atom) {
	switch r.boundary(tag); tag {
	case atom.Script, atom.Style, atom.Title:
		r.hidden = false
	case atom.Blockquote:
		r.quotes = max(r.quotes-1, 0)
	case atom.Pre:
		r.pre = max(r.pre-1, 0)
	case atom.Ul, atom.Ol:
		r.lists = r.lists[:max(len(r.lists)-1, 0)]
	case atom.A:
		shown := r.out.String()[r.linkStart:]
		if strings.HasPrefix(r.link, "http") && len(r.link) <= maxLink && !strings.Contains(shown, strings.TrimSuffix(r.link, "/")) {
			r.text(" (" + r.link + ")")
		}
		r.link = ""
	default:
	}
}

// boundary separates an element from its neighbors.
func (r *renderer) boundary(tag atom.Atom) {
	switch tag {
	case atom.P, atom.Div, atom.Blockquote, atom.Pre, atom.Li, atom.Ul, atom.Ol, atom.Dt, atom.Dd, atom.Table, atom.Tr,
		atom.Hr, atom.H1, atom.H2, atom.H3, atom.H4, atom.H5, atom.H6, atom.Section, atom.Article, atom.Header, atom.Footer:
		if r.midLine {
			r.newline()
		}
	case atom.Td, atom.Th:
		r.space = true
	default:
	}
}

func (r *renderer) text(s string) {
	for _, c := range s {
		switch {
		case r.pre > 0 && c == '\n':
			r.newline()
		case r.pre == 0 && unicode.IsSpace(c):
			r.space = true
		default:
			if !r.midLine {
				r.out.WriteString(r.prefix())
			} else if r.space {
				r.out.WriteByte(' ')
			}
			r.out.WriteRune(c)
			r.midLine, r.space = true, false
		}
	}
}

func (r *renderer) newline() {
	if !r.midLine {
		r.out.WriteString(r.prefix())
	}
	r.out.WriteByte('\n')
	r.midLine = false
}

// prefix is bounded, or nested quotes would multiply the size of the text.
func (r *renderer) prefix() string { return "> > "[:2*min(r.quotes, 2)] }

func attribute(t html.Token, name string) string {
	for _, a := range t.Attr {
		if a.Key == name {
			return strings.TrimSpace(a.Val)
		}
	}
	return ""
}
