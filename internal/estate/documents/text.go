package documents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/JohannesKaufmann/dom"
	"github.com/JohannesKaufmann/html-to-markdown/v2/converter"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/base"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/commonmark"
	"github.com/JohannesKaufmann/html-to-markdown/v2/plugin/table"
	"golang.org/x/net/html"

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

// textOf returns what a document says, as Markdown.
func textOf(ctx context.Context, pdfs *pdfReader, name string, data []byte) (text string, err error) {
	switch f := formatOf(name); {
	case len(data) == 0:
		return "", nil
	case f == pdfFormat:
		text, err = pdfs.text(ctx, data)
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
	return clean(text), err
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

// htmlText returns the content of a page, without the parts that every page of a site has.
func htmlText(data []byte) (string, error) {
	label := charsets.OfHTML(data)
	if strings.HasPrefix(strings.ToLower(label), "utf-16") { // it could not have been read if that were true
		label = ""
	}
	source, err := decode(data, label)
	if err != nil {
		return "", err
	}
	if strings.Count(source, "<") > maxTags {
		return "", fmt.Errorf("it has more than %d tags; divide it into several documents", maxTags)
	}
	page, err := html.Parse(strings.NewReader(source))
	if err != nil {
		return "", fmt.Errorf("it cannot be read as HTML: %w", err)
	}
	title := ""
	if n := dom.FindFirstNode(page, named("title")); n != nil {
		title = strings.Join(strings.Fields(dom.CollectText(n)), " ")
	}
	if main := dom.FindFirstNode(page, named("main")); main != nil && strings.TrimSpace(dom.CollectText(main)) != "" {
		page = main
	}
	for _, n := range dom.FindAllNodes(page, isNoContent) {
		dom.RemoveNode(n)
	}
	if err := checkTables(page); err != nil {
		return "", err
	}
	markdown, err := converter.NewConverter(converter.WithPlugins(base.NewBasePlugin(), commonmark.NewCommonmarkPlugin(), table.NewTablePlugin(
		table.WithHeaderPromotion(true), table.WithNewlineBehavior(table.NewlineBehaviorPreserve), table.WithCellPaddingBehavior(table.CellPaddingBehaviorMinimal),
	))).ConvertNode(page)
	text := entities.Replace(string(markdown))
	if err != nil || strings.TrimSpace(text) == "" {
		return "", err
	}
	if title != "" && !topHeading.MatchString(text) {
		text = "# " + title + "\n\n" + text
	}
	return text + "\n", nil
}

const maxTags = 200_000

var (
	topHeading = regexp.MustCompile(`(?m)^# `)
	// entities undoes what the converter escapes for a browser. Models and the console read a page as it stands.
	entities = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">")
)

// checkTables refuses tables that would have too many cells once their spans and short rows are filled in.
func checkTables(page *html.Node) error {
	span := func(cell *html.Node, attribute string) int {
		n, _ := strconv.Atoi(dom.GetAttributeOr(cell, attribute, "")) // one that is too large gives the largest int
		return min(max(n, 1), maxTags)
	}
	cells := 0
	for _, t := range dom.FindAllNodes(page, named("table")) {
		rows, widest := dom.FindAllNodes(t, named("tr")), 0
		for _, row := range rows {
			width := 0
			for cell := range row.ChildNodes() {
				if cell.Type == html.ElementNode {
					width += span(cell, "colspan")
					cells += span(cell, "colspan") * (span(cell, "rowspan") - 1)
				}
			}
			widest = max(widest, width)
		}
		cells += len(rows) * widest
		if cells > maxTags {
			return fmt.Errorf("its tables have more than %d cells; divide it into several documents", maxTags)
		}
	}
	return nil
}

func named(tag string) func(*html.Node) bool {
	return func(n *html.Node) bool { return n.Type == html.ElementNode && n.Data == tag }
}

// isNoContent keeps what is only hidden, since the answers of a FAQ often are until somebody clicks.
func isNoContent(n *html.Node) bool {
	switch dom.NodeName(n) {
	case "nav", "svg", "template", "select":
		return true
	case "img":
		return strings.HasPrefix(dom.GetAttributeOr(n, "src", ""), "data:")
	}
	return false
}
