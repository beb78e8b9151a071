package documents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/support/charsets"
)

// Limits of a document, in bytes.
const (
	maxFile = 32 << 20
	maxText = 4 << 20
)

var errTooMuchText = fmt.Errorf("it has more than %d MiB of text; divide it into several documents", maxText>>20)

type format int

const (
	unknownFormat format = iota
	plainFormat          // Markdown or text
	htmlFormat
	pdfFormat
)

var formats = map[string]format{
	".md": plainFormat, ".markdown": plainFormat, ".mdx": plainFormat, ".txt": plainFormat, ".text": plainFormat,
	".html": htmlFormat, ".htm": htmlFormat, ".xhtml": htmlFormat, ".pdf": pdfFormat,
}

func formatOf(name string) format { return formats[strings.ToLower(path.Ext(name))] }

// textOf returns what a document says, as Markdown. For a PDF it also counts the pages without text.
func textOf(ctx context.Context, pdfs *pdfReader, name string, data []byte) (text string, blank int, err error) {
	switch f := formatOf(name); {
	case f == pdfFormat:
		var found pdfText
		found, err = pdfs.text(ctx, data)
		text, blank = markdownOf(found.lines), found.blank
	case f == htmlFormat:
		text, err = htmlText(data)
	case len(data) > 2*maxText: // even as UTF-16
		err = errTooMuchText
	default:
		text, err = decode(data, "")
	}
	if err == nil && len(text) > maxText {
		err = errTooMuchText
	}
	return clean(text), blank, err
}

// decode takes the encodings in which editors save text.
func decode(data []byte, label string) (string, error) {
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) {
		label = "utf-16"
	}
	text := charsets.Decode(data, label)
	if strings.Contains(strings.TrimRight(text, "\x00"), "\x00") || strings.HasPrefix(text, "%PDF-") {
		return "", errors.New("it is not text; give it the extension of its format, or save it as UTF-8")
	}
	return text, nil
}

var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\f", "\n\n")

func clean(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, lineBreaks.Replace(text))
}
