// Package documents makes pages follow a folder of documents. It reads the folder, takes the text out of each document,
// splits that into pages, and plans the writes; the command line carries them out.
//
// A sync keeps no state of its own. Each page records the document that it comes from, in the same event as its text, so
// a sync that was interrupted can be run again from any machine.
//
// A separate manifest could not be written together with the pages. The record includes a digest of the text that the
// sync wrote, which shows a later edit, and a stamp, which saves converting an unchanged document again.
//
// PDFs are read by an embedded PDFium and not by an installed pdftotext, so every machine gets the same text. Hidden
// text is found by drawing each page with and without its text, because rules about single objects would miss clips,
// masks and layers.
//
// One cascade decides the style of each HTML element, since regular expressions miss ordinary selectors. A browser would
// judge only one screen size, and would have to be installed. Text that a rule may hide is reported. A document that is
// too costly to check is synced and reported, because a refusal would fail the sync. A linked style sheet is reported
// but not applied, since a page's stamp would not show its changes. The checks are a closed list, which the reference
// has: add no further heuristic.
package documents

import (
	"path"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A page's path has at most 200 bytes: those of the prefix and the document, a slash, and those of the section.
const (
	MaxPrefix       = 80
	maxDocumentPath = 140
	maxSectionName  = 44 // leaves room for a number, and for that of a part
)

// pagePath returns the path of a document's page. name is the document's path within the folder.
func pagePath(prefix, name string) string {
	name = norm.NFC.String(name) // macOS decomposes accents
	extension := path.Ext(name)
	segments := strings.Split(strings.TrimSuffix(name, extension), "/")
	for i, segment := range segments {
		segments[i] = slug(segment)
	}
	return fit(prefix+strings.Join(segments, "/"), maxDocumentPath-len(extension)) + extension
}

// sectionName returns the last segment of a section's path. It has no number, which a new section would shift.
func sectionName(title string) string {
	return fit(strings.ToLower(slug(norm.NFC.String(title))), maxSectionName)
}

var (
	// plainLetters covers those that Unicode does not decompose. Package textsearch has such a list too, which may grow;
	// a change of this one would rename pages.
	plainLetters = strings.NewReplacer("ß", "ss", "æ", "ae", "Æ", "AE", "œ", "oe", "Œ", "OE", "ø", "o", "Ø", "O", "ł", "l", "Ł", "L", "đ", "d", "Đ", "D", "ı", "i")
	notInPaths   = lazy.Regexp(`[^A-Za-z0-9._]+`)
)

// slug spells a name with the characters of a path. If that loses letters, it ends with a digest, so that names in other
// scripts stay apart.
func slug(name string) string {
	lost := false
	plain := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		lost = lost || r > unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r) || r == unicode.ReplacementChar)
		return r
	}, norm.NFKD.String(plainLetters.Replace(name)))
	plain = strings.Trim(notInPaths.ReplaceAllString(plain, "-"), "-.")
	if lost || plain == "" {
		return strings.TrimPrefix(plain+"-"+shortDigest(name), "-")
	}
	return plain
}

// fit shortens a slug to at most limit bytes.
func fit(slug string, limit int) string {
	if len(slug) <= limit {
		return slug
	}
	suffix := "-" + shortDigest(slug)
	return slug[:limit-len(suffix)] + suffix
}

func shortDigest(text string) string { return events.Digest(text)[:8] }
