// Package display helps the program to speak to people. It makes text from outside safe to
// show, shortens the errors of libraries, and has small pieces of sentences.
package display

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-isatty"
)

// Text makes text of others fit for a terminal: a title or an id may hold
// anything, also what moves the cursor.
func Text(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) || !utf8.ValidString(s) {
		return strconv.Quote(s)
	}
	return s
}

// Line is Text for a text of several lines, which it joins.
func Line(s string) string {
	var lines []string
	for line := range strings.Lines(s) {
		if words := strings.Join(strings.Fields(line), " "); words != "" {
			lines = append(lines, words)
		}
	}
	return Text(strings.Join(lines, " | "))
}

// PathError drops what io/fs adds around the system's own words: whoever says it
// names the file already.
func PathError(err error) error {
	var p *fs.PathError
	if errors.As(err, &p) {
		return p.Err
	}
	return err
}

// DidYouMean is the end of a sentence about an unknown name: the names near it or, if
// there are none, what lists them all.
func DidYouMean(nearest []string, lists string) string {
	if len(nearest) == 0 {
		return "; " + lists
	}
	return "; did you mean " + strings.Join(nearest, ", ") + "?"
}

// Count is so many of something, in words.
func Count[N int | uint64](n N, of string) string {
	if n == 1 {
		return "1 " + of
	}
	if strings.HasSuffix(of, "s") {
		of += "e"
	}
	return fmt.Sprintf("%d %ss", n, of)
}

// Terminal says whether a person sits at that stream.
func Terminal(w any) bool {
	f, ok := w.(*os.File)
	return ok && isatty.IsTerminal(f.Fd())
}
