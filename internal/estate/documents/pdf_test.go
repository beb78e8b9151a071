package documents_test

import (
	"bytes"
	"compress/zlib"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/estate/documents"
)

// A samplePDF has equal pages, which inherit their fonts: F is Helvetica, and U has glyphs that stand for no characters.
// S calls its hyphen a soft one. The state T makes fills transparent, and L is a layer.
type samplePDF struct {
	content       string
	page, catalog string // further entries
	appearance    string // object 4, for annotations and as the group G
	group         string // its further entries
	morePages     int
}

func (s samplePDF) bytes() []byte {
	const fonts = "/Resources<</ExtGState<</T<</ca 0>>>>/Properties<</L<</Type/OCG/Name(Old)>>>>" +
		"/XObject<</G 4 0 R>>/Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica/Encoding/WinAnsiEncoding>>" +
		"/S<</Type/Font/Subtype/Type1/BaseFont/Helvetica/ToUnicode 9999 0 R>>" +
		"/U<</Type/Font/Subtype/Type1/BaseFont/Helvetica/Encoding<</Differences[65/g1/g2]>>/FirstChar 65/LastChar 66/Widths[600 600]>>>>>>"
	var kids, pages strings.Builder
	for i := range s.morePages + 1 {
		fmt.Fprint(&kids, 5+i, " 0 R ")
		fmt.Fprintf(&pages, "%d 0 obj <</Type/Page/Parent 2 0 R/Contents 3 0 R%s>> endobj\n", 5+i, s.page)
	}

	out := fmt.Appendf(nil, "%%PDF-1.7\n1 0 obj <</Type/Catalog/Pages 2 0 R%s>> endobj\n", s.catalog)
	out = fmt.Appendf(out, "2 0 obj <</Type/Pages/MediaBox[0 0 800 800]%s/Kids[%s]/Count %d>> endobj\n", fonts, &kids, s.morePages+1)
	out = fmt.Appendf(out, "3 0 obj <</Length %d>> stream\n%s\nendstream endobj\n", len(s.content), s.content)
	out = fmt.Appendf(out, "4 0 obj <</Subtype/Form/BBox[0 0 80 14]%s/Length %d>> stream\n%s\nendstream endobj\n", fonts+s.group, len(s.appearance), s.appearance)
	out = append(out, "9998 0 obj <</Type/OCG/Name(Old)>> endobj\n"...)
	out = append(out, "9999 0 obj <</Length 35>> stream\n1 beginbfchar <2D> <00AD> endbfchar\nendstream endobj\n"...)

	return fmt.Appendf(out, "%strailer <</Root 1 0 R>>\n", &pages)
}

func drawText(x, y int, text string) string {
	return fmt.Sprintf("BT /F 10 Tf %d %d Td (%s) Tj ET\n", x, y, text)
}

// drawRows draws line by line across the page. A bar begins the next column.
func drawRows(rows ...string) string {
	var b strings.Builder
	for y, row := range rows {
		for x, text := range strings.Split(row, "|") {
			b.WriteString(drawText(40+240*x, 700-14*y, text))
		}
	}

	return b.String()
}

// drawFromLeft draws glyphs that each have an ActualText. The Hebrew and Arabic parts are reversed.
func drawFromLeft(parts ...string) string {
	var b strings.Builder
	for _, part := range parts {
		glyphs := []rune(part)
		if strings.ContainsFunc(part, func(r rune) bool { return unicode.In(r, unicode.Arabic, unicode.Hebrew) }) {
			slices.Reverse(glyphs)
		}
		for _, r := range glyphs {
			if r == ' ' {
				b.WriteString("( ) Tj ")
			} else {
				fmt.Fprintf(&b, "/Span<</ActualText<FEFF%04X>>> BDC (x) Tj EMC ", r)
			}
		}
	}

	return "BT /F 10 Tf 40 700 Td " + b.String() + "ET"
}

type pdfCase struct {
	samplePDF
	text   string // not compared if it is empty
	missed string // a part of the report; if it is empty, nothing may be reported
}

func drawn(content, text, missed string) pdfCase {
	return pdfCase{samplePDF{content: content}, text, missed}
}

func rowByRow(missed string, rows ...string) pdfCase {
	return drawn(drawRows(rows...), strings.NewReplacer("||", " ", "|", " ").Replace(strings.Join(rows, "\n")), missed)
}

// annotated lays an annotation beside the first of two labels.
func annotated(entries, missed string) pdfCase {
	return pdfCase{samplePDF{
		content: drawRows("Deposit:", "Helmet:"), appearance: drawText(2, 3, "80 francs"),
		page: "/Annots[null<</Rect[100 697 180 711]" + entries + ">>]",
	}, "Deposit:\nHelmet:", missed}
}

func turned(matrix, page string) pdfCase {
	content := matrix + " cm BT /F 1 Tf 18 0 0 18 40 730 Tm (Rates) Tj ET " + drawRows("Weekends cost more", "in July", "i.e. 9 francs")

	return pdfCase{samplePDF{content: content, page: page}, "# Rates\n\nWeekends cost more\nin July\ni.e. 9 francs", ""}
}

const (
	raiseText = ") Tj /F 6 Tf 4 Ts ("
	lowerText = ") Tj /F 10 Tf 0 Ts ("
	drawImage = " 0 0 cm BI /W 1/H 1/BPC 8/CS/G ID x EI"
)

// drawStripes draws a picture of narrow black and white stripes.
func drawStripes(x, y, width, height int) string {
	return fmt.Sprintf("q %d 0 0 %d %d %d cm BI /W %d/H 1/BPC 8/CS/G/F/AHx ID %s> EI Q\n",
		width, height, x, y, width/4*2, strings.Repeat("00ff", width/4))
}

func inLayer(state, missed string) pdfCase {
	return pdfCase{samplePDF{
		content: drawRows("24") + "/G Do", appearance: drawText(2, 3, "30"), group: "/OC 9998 0 R",
		catalog: "/OCProperties<</OCGs[9998 0 R]/D<</" + state + "[9998 0 R]>>>>",
	}, "", missed}
}

const covered = "hidden text on page 1 was"

// fullPage has more text than a caption.
var fullPage = drawRows(slices.Repeat([]string{strings.Repeat("Weekends ", 10)}, 4)...)

var pdfCases = map[string]pdfCase{
	"raised cents":  drawn(drawRows("A day costs 24"+raiseText+"50"+lowerText+"."), "A day costs 24^50.", ""),
	"raised letter": drawn(drawRows("Locks"+raiseText+"b"+lowerText+", too"), "Locks^b, too", ""),
	"footnote":      drawn(drawRows(raiseText+"2"+lowerText+"7 days"), "^2 7 days", ""),
	"lowered text":  drawn(drawRows("H) Tj /F 6 Tf -2 Ts (2"+lowerText+"O"), "H2O", ""),
	"small cents":   drawn(drawRows("A day costs 24) Tj /F 6 Tf (50"+lowerText+" EUR"), "A day costs 24 50 EUR", ""),
	"short cells": drawn(drawRows("Bike", "Tandem", "Trailer")+drawRows("|Day", "|40", "|9")+drawRows("||Week", "||200", "||45"),
		"Bike\nTandem\nTrailer\n\nDay\n40\n9\n\nWeek\n200\n45", "column by column"),
	"soft hyphens":    drawn("BT /S 10 Tf 40 700 Td (In 2-4 days at -5 C, by bi-) Tj 0 -14 Td (cycle) Tj ET", "In 2-4 days at -5 C, by bicycle", ""),
	"divided word":    drawn(drawRows("Your bi-", "cycle."), "Your bicycle.", ""),
	"address":         drawn(drawRows("Ask hire@city-", "bikes.example or lost-", "keys@b.example"), "Ask hire@city-bikes.example or lost-keys@b.example", ""),
	"codes":           drawn(drawRows("Use RIDE-", "15 for a 3-", "day trip to Baden-", "Baden"), "Use RIDE-15 for a 3-day trip to Baden-Baden", ""),
	"refund":          rowByRow("", "5,00-", "12", "2.50-", "Helmet"),
	"range":           drawn(drawRows("In 2-", "4 days on a 1.50-", "metre bike"), "In 2-4 days on a 1.50-metre bike", ""),
	"hyphen in a row": rowByRow("", "tandem|on week-", "trailer|daily"),
	"number sign":     drawn(drawRows("# of bikes"), `\# of bikes`, ""),

	"upright":      turned("1 0 0 1 0 0", ""),
	"turned left":  turned("0 1 -1 0 800 0", "/Rotate 90"),
	"upside down":  turned("-1 0 0 -1 800 800", "/Rotate 180"),
	"turned right": turned("0 -1 1 0 0 800", "/Rotate 270"),

	"Arabic":            drawn(drawFromLeft(" درهم.", "12.50", "سعر الدراجة "), "سعر الدراجة 12.50 درهم.", ""),
	"Arabic range":      drawn(drawFromLeft(" ساعات", "4-2", "خلال "), "", "groups of digits"),
	"Hebrew code":       drawn(drawFromLeft("310-25", "דגם "), "דגם 310-25", "groups of digits"),
	"telephone":         drawn(drawFromLeft("+41 31 555", "טלפון "), "", "groups of digits"),
	"Hebrew":            drawn(drawFromLeft(" )חדש(", "City 7", "אופניים מדגם "), "אופניים מדגם City 7 (חדש)", ""),
	"quoted Hebrew":     drawn(drawFromLeft("The sign says ", "אין חניה", " here"), "The sign says אין חניה here", ""),
	"ligature":          drawn(strings.Replace(drawFromLeft("سلم"), "0644", "06440627", 1), "سلام", ""),
	"backward ligature": drawn(strings.Replace(drawFromLeft("سلم"), "0644", "06270644", 1), "سلام", ""),
	"vowel signs":       drawn(drawFromLeft("قد يُطلب"), "", "vowel signs on page 1"),

	"columns": drawn(drawRows(
		"A bike that comes back after|We mend a flat tyre for free if|Children under twelve ride for",
		"the shop has closed is char-|you bring the bike to one of|nothing as long as an adult",
		"ged for another day.|our shops.|is with them."),
		"A bike that comes back after\nthe shop has closed is charged for another day.\n\n"+
			"We mend a flat tyre for free if\nyou bring the bike to one of\nour shops.\n\n"+
			"Children under twelve ride for\nnothing as long as an adult\nis with them.", ""),
	"prices": rowByRow("", "city bike with a basket|12", "racing bike with pedals|30", "trailer for two children|9"),
	"table of sentences": rowByRow("",
		"The chain has come off.|We come and put it back on.", "The key has been lost.|You pay for a new lock.", "The bike was stolen.|Go to the police first."),
	"table or columns": rowByRow("side by side on page 1",
		"city bike with a basket|twelve francs for each day", "racing bike with pedals|thirty francs with a helmet", "trailer for two children|nine francs at weekends"),
	"wordy prices": rowByRow("",
		"city bike with a basket|from 12 francs for a day", "racing bike with pedals|about 30 francs with helmet", "trailer for two children|only 9 francs at weekends"),
	"headers and footers":   {samplePDF{content: drawRows("Rates||May", "Bike|Day|Week", "Tandem|40|200", "Bern||page 1"), morePages: 1}, "", ""},
	"contents":              rowByRow("", "1|Rates ......|2", "2|Rules ......|3", "Index||4"),
	"cell of two lines":     drawn(drawText(40, 700, "Tandem")+drawText(200, 706, "40")+drawText(200, 694, "200"), "Tandem 40\n200", ""),
	"full table":            drawn(drawRows("|Day|Week", "Tandem|40|200", "Trailer|9|45"), "Day Week\nTandem 40 200\nTrailer 9 45", ""),
	"empty cell":            rowByRow("table on page 1", "Bike|Day|Week", "Tandem||200"),
	"empty cell and corner": drawn(drawRows("|Day|Week", "Tandem||200", "Trailer|9"), "", "table on page 1"),
	"merged first cell":     drawn(drawRows("Bike|Day|Week", "Tandem|40|200", "|9|45"), "", "table on page 1"),

	"table by columns": drawn(drawRows("Rates", "city bike with a basket", "and a lock", "racing bike with pedals", "trailer for two children")+
		drawRows("", "|12", "", "|30", "|9", "Ask us."), "", "page 1 was read column by column"),
	"an empty corner":          drawn(drawRows("", "Tandem", "Trailer", "Cargo")+drawRows("|Day", "|40", "|9", "|55"), "", "column by column"),
	"two rows by columns":      drawn(drawRows("Tandem", "Trailer")+drawRows("|40", "|9"), "", "column by column"),
	"centred cells by columns": drawn(drawRows("Tandem", "with a lock", "", "Trailer", "for two")+"1 0 0 1 0 -7 cm "+drawRows("|40", "", "", "|9"), "", "column by column"),
	"sentences by columns": drawn(drawRows("A bike that comes back after", "the shop has closed for the", "night is late.", "", "A bike that does not come", "back at all is lost.")+
		drawRows("|We charge for one more day", "|at the usual rate.", "", "", "|We keep the deposit until", "|the police have found it."), "", "column by column"),
	"paragraphs by columns": drawn(drawRows("A bike that comes back after", "the shop has closed for the", "night is late.", "", "A bike that does not come", "back at all is lost.")+
		drawRows("|We charge for one more day", "|at the usual rate.", "", "|We keep the deposit until", "|the police have found it", "|and brought it back."), "", ""),
	"tight table":       drawn(drawText(40, 700, "City 12 60")+drawText(40, 686, "Kids")+drawText(74, 686, "30"), "", "table on page 1"),
	"tight headings":    drawn(drawText(40, 700, "Bike Day Week")+drawText(40, 686, "Kids")+drawText(83, 686, "30"), "", "table on page 1"),
	"tight label":       drawn(drawText(40, 700, "City bike 60")+drawText(40, 686, "Kids")+drawText(81, 686, "30"), "City bike 60\nKids 30", ""),
	"two rows of words": drawn(drawRows("Tandem", "Trailer")+drawRows("|yes", "|no"), "", "column by column"),
	"head of a letter":  drawn(drawRows("Anna Meier", "Seestrasse 4")+drawRows("|1 May 2026", "|Ref. 4711"), "", ""),
	"wrapped cells":     drawn(drawRows("Late", "return")+drawRows("|We charge for one more day", "|at the usual rate."), "", ""),
	"prose by columns": drawn(drawRows("A bike that comes back after", "the shop has closed is charged", "for another day.")+
		drawRows("|We mend a flat tyre for free if", "|you bring the bike to one of", "|our shops."), "", ""),

	"filled field":  annotated("/Subtype/Widget/FT/Tx/V(80)/AP<</N 4 0 R>>", "form fields on page 1"),
	"empty field":   annotated("/Subtype/Widget/FT/Tx", ""),
	"hidden field":  annotated("/Subtype/Widget/FT/Tx/F 32/V(80)/AP<</N 4 0 R>>", ""),
	"undrawn field": annotated("/Subtype/Widget/FT/Tx/V(80)", "form fields on page 1"),
	"ticked box":    annotated("/Subtype/Widget/FT/Btn/AS/Yes", "form fields on page 1"),
	"empty box":     annotated("/Subtype/Widget/FT/Btn/AS/Off", "form fields on page 1"),
	"text box":      annotated("/Subtype/FreeText/AP<</N 4 0 R>>", "form fields on page 1"),
	"comment":       annotated("/Subtype/Text/Contents(now 90)", "comments"),
	"chosen items":  annotated("/Subtype/Widget/FT/Ch/V[(a)(b)]", "form fields"),
	"drawn line":    annotated("/Subtype/Line", "comments"),
	"highlight":     annotated("/Subtype/Highlight", ""),
	"link":          annotated("/Subtype/Link/Contents(our site)", ""),
	"XFA":           {samplePDF{content: drawRows("Wait"), catalog: "/NeedsRendering true/AcroForm<</XFA 4 0 R>>"}, "", "XFA"},

	"scans with a header": {samplePDF{content: drawRows("Rates") + "700 0 0 650" + drawImage, morePages: 2}, "", "much of page 1 and 2 later pages"},
	"logo":                drawn(drawRows("Rates")+"90 0 0 90"+drawImage, "Rates", ""),
	"screenshot":          drawn(fullPage+"400 0 0 200"+drawImage, "", pictureNote),
	"letter paper":        drawn("q 800 0 0 800"+drawImage+" Q "+fullPage, "", ""),
	"half a character":    drawn(strings.Replace(drawFromLeft("a = b"), "0062", "D835", 1), "", "a font on page 1"),
	"unknown glyphs":      drawn(drawRows("Rates ) Tj /U 10 Tf (ABBA"), "", "a font on page 1"),

	"watermark":  drawn(drawRows("Rates")+strings.Repeat("200 200 m "+strings.Repeat("260 200 l 260 260 l 200 230 l ", 10)+"f ", 8), "Rates", "watermark on page 1"),
	"label last": drawn(drawText(40, 680, "9 EUR")+drawText(40, 600, "Cargo")+drawText(40, 700, "City"), "", "wrong order"),

	"struck out":        drawn(drawRows("30 24")+"40 703 m 51 703 l S", "30 24", "line through it on page 1"),
	"struck by a bar":   drawn(drawRows("30 24")+"40 702.5 11 0.6 re f", "", "line through"),
	"struck aslant":     drawn(drawRows("30 24")+"39 699 m 52 708 l S", "", "line through"),
	"struck and turned": drawn("0 1 -1 0 800 0 cm "+drawRows("30 24")+"40 703 m 51 703 l S", "", "line through"),
	"struck in a group": {samplePDF{content: "2 0 0 2 90 500 cm /G Do", appearance: drawText(2, 3, "30") + "2 6 m 13 6 l S"}, "30", "line through"},
	"underlined":        drawn(drawRows("30", "24")+"40 699 m 51 699 l S", "", ""),
	"background":        drawn("q 0.9 g 39 698 30 11 re f Q "+drawRows("30 24"), "", ""),
	"rule beside text":  drawn(drawRows("30")+"54 703 m 300 703 l S", "", ""),
	"invisible":         drawn(drawRows("24 ) Tj 3 Tr (30"), "", "invisible text on page 1"),
	"beside the page":   drawn(drawRows("24")+drawText(900, 600, "30"), "", "invisible text on page 1"),
	"cropped":           {samplePDF{content: drawRows("24") + drawText(40, 100, "30"), page: "/CropBox[0 400 800 800]"}, "", "invisible text on page 1"},
	"turned corner":     {samplePDF{content: "0 1 -1 0 1400 0 cm " + drawText(760, 20, "24"), page: "/MediaBox[1000 0 1400 800]/Rotate 90"}, "24", ""},
	"invisible space":   drawn(drawRows("24) Tj 3 Tr ( "), "24", ""),
	"scan after OCR":    drawn("3 Tr "+fullPage+drawStripes(0, 200, 600, 600), "", ""),

	"black box":                     drawn(drawRows("The code is 4711")+"93 697 24 12 re f", "The code is 4711", covered),
	"box over some digits":          drawn(drawRows("40001234")+"51 697 11.5 12 re f", "", covered),
	"white box":                     drawn(drawRows("30 24")+"1 g 39 697 13 12 re f", "", covered),
	"white digit":                   drawn(drawRows("Fee ) Tj 1 g (1) Tj 0 g (25 EUR"), "", covered),
	"box over one digit":            drawn(drawRows("Fee 250 EUR")+"1 g 71.2 698 5.6 11 re f", "", covered),
	"white minus":                   drawn(drawRows("Fee ) Tj 1 g (-) Tj 0 g (5 EUR"), "", covered),
	"white minus before a currency": drawn(drawRows("Fee ) Tj 1 g (-) Tj 0 g ($5"), "", covered),
	"white point":                   drawn(drawRows("Fee 2) Tj 1 g (.) Tj 0 g (50 EUR"), "", covered),
	"small numbers":                 drawn(drawRows(") Tj /F 7 Tf (Fee -1,117.01 or 0.41 for 11-17 days"), "", ""),
	"marker pen":                    drawn(drawRows("30 24")+"20 w 38 703 m 52 703 l S", "", covered),
	"black highlight":               {samplePDF{content: drawRows("30 24"), page: "/Annots[<</Subtype/Highlight/C[0 0 0]/Rect[39 697 52 710]/QuadPoints[39 710 52 710 39 697 52 697]>>]"}, "", covered},
	"under a picture":               drawn(fullPage+drawStripes(0, 600, 600, 200), "", covered),
	"under a second picture":        drawn(drawStripes(700, 760, 40, 40)+fullPage+"q 800 0 0 800"+drawImage+" Q", "", covered),
	"box on a scan":                 drawn("3 Tr "+fullPage+drawStripes(0, 200, 600, 600)+"39 697 48 12 re f", "", covered),
	"box on a turned page":          {samplePDF{content: "0 1 -1 0 800 0 cm " + drawRows("30 24") + "39 697 13 12 re f", page: "/Rotate 90"}, "", covered},
	"box on later pages":            {samplePDF{content: drawRows("30 24") + "39 697 13 12 re f", morePages: 1}, "", "hidden text on page 1 and 1 later page"},
	"clipped":                       drawn("0 695 800 100 re W n "+drawRows("24", "30"), "", covered),
	"outside its group":             {samplePDF{content: "/G Do", appearance: drawText(2, 3, "24") + drawText(100, 3, "30")}, "", covered},
	"white":                         drawn(drawRows("24 ) Tj 0.99 g (30"), "", covered),
	"white across a rule":           drawn("45 600 m 45 800 l S 1 g "+drawRows("Tandem"), "", covered),
	"blue on blue":                  drawn("0 0 1 rg 0 600 300 200 re f "+drawRows("30"), "", covered),
	"tiny":                          drawn(drawRows("24 ) Tj /F 1 Tf (30"), "", covered),
	"group that is off":             inLayer("OFF", covered),
	"group that is on":              inLayer("ON", ""),
	"white on blue":                 drawn("0 0 1 rg 0 600 300 200 re f 1 g "+drawRows("Tandem 11 I"), "Tandem 11 I", ""),
	"pale and small":                drawn("0.8 g "+drawRows(") Tj /F 5 Tf (Tandem 11 I"), "Tandem 11 I", ""),
	"frame after its text":          drawn(drawRows("24")+"30 690 40 30 re 32 692 36 26 re f*", "24", ""),
	"clear box":                     drawn(drawRows("24")+"/T gs 39 697 13 12 re f", "24", ""),
	"new price on a box":            drawn(drawRows("30")+"q 1 g 39 697 13 12 re f Q "+drawRows("24"), "", "under other text"),
	"new word on a box":             drawn(drawRows("May")+"q 1 g 39 697 23 12 re f Q "+drawRows("June"), "", "under other text"),
	"new digit on a box":            drawn(drawRows("3")+"q 1 g 39 697 8 12 re f Q "+drawRows("2"), "", "under other text"),
	"lower price on a box":          drawn(drawRows("30")+"q 1 g 38 696 60 16 re f Q "+drawText(40, 696, "24"), "", "under other text"),
	"higher price on a box":         drawn(drawRows("30")+"q 1 g 38 696 60 16 re f Q "+drawText(40, 704, "24"), "", "under other text"),
	"label on a box":                drawn(drawRows("4711")+"38 690 70 24 re f 1 g BT /F 14 Tf 40 695 Td (REDACTED) Tj ET", "", "under other text"),
	"slanted label":                 drawn("BT /F 10 Tf .866 .5 -.5 .866 100 400 Tm (million) Tj ET", "", ""),
	"far from the page":             drawn(drawRows("24")+"BT /F 10 Tf 40 100000000000000000000.0 Td (30) Tj ET", "", "invisible text"),
	"huge letters":                  drawn("BT /F 100000000000000000000.0 Tf 40 -10000000000000000000.0 Td (30) Tj ET", "", "text on page 1"),
	"no scan after OCR":             drawn(fullPage+drawStripes(0, 200, 600, 600)+"3 Tr "+drawText(40, 400, "x"), "", covered),
	"shadow":                        drawn(drawText(42, 699, "24 a")+drawRows("24"), "", ""),
	"struck by a larger shape":      drawn(drawRows("30", "", "", "20")+"40 703 m 51 703 l 40 661 m 51 661 l S", "", "line through"),
	"struck by a slanted bar":       drawn(drawRows("3000")+"40 700 m 63 705 l 63 706.5 l 40 701.5 l f", "", "line through"),
	"picture in a line":             drawn(drawText(40, 400, "A day costs")+drawStripes(100, 400, 24, 10), "", pictureNote),
	"picture of a rule":             drawn(drawRows("Rates")+drawStripes(40, 400, 200, 2), "Rates", ""),
	"printed background":            drawn(drawStripes(0, 0, 300, 800)+"1 0 0 rg "+fullPage, "", pictureNote),

	"transparent":              drawn(drawRows("24 ) Tj /T gs (30"), "", "invisible text on page 1"),
	"transparent on a picture": drawn("q 800 0 0 800"+drawImage+" Q /T gs "+fullPage, "", "invisible text on page 1"),
	"transparent group":        {samplePDF{content: "/T gs /G Do", appearance: drawText(2, 3, "30")}, "", "invisible text on page 1"},
	"hollow letters":           drawn("/T gs 2 Tr "+drawRows("24"), "24", ""),
	"clipping text":            drawn(drawRows("24 ) Tj 7 Tr (30"), "", "invisible text on page 1"),
	"layer":                    drawn("/OC/L BDC /P BMC "+drawRows("30")+"EMC EMC", "", "layer on page 1"),
	"group in a layer":         {samplePDF{content: "/OC/L BDC /G Do EMC", appearance: drawText(2, 3, "30")}, "", "layer on page 1"},
	"layer without text":       {samplePDF{content: drawRows("24") + "/OC/L BDC /G Do EMC", appearance: "2 6 m 13 6 l S"}, "24", ""},
}

// pdfFolder returns a function that reads a file as the only document of a folder. PDFium starts only once.
func pdfFolder(tb testing.TB) func(testing.TB, []byte) documents.Document {
	dir := tb.TempDir()
	folder, err := documents.Open(dir, "help/")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(folder.Close)
	ctx := context.WithoutCancel(tb.Context())

	return func(tb testing.TB, data []byte) documents.Document {
		if err := os.WriteFile(filepath.Join(dir, "a.pdf"), data, 0o600); err != nil {
			tb.Fatal(err)
		}

		folder.Documents = []documents.Document{{Name: "a.pdf", Path: "help/a.pdf"}}
		if err := folder.Read(ctx, documents.NewStored("help/", nil), func() {}); err != nil {
			tb.Fatal(err)
		}

		return folder.Documents[0]
	}
}

// quickPDFCases are the short form of pdfCases: one or two for each kind of thing that the reader looks at.
var quickPDFCases = []string{
	"raised cents", "divided word", "turned left", "Hebrew", "columns", "prices", "empty cell", "table by columns",
	"filled field", "screenshot", "struck out", "invisible", "black box", "white minus", "white on blue", "layer",
}

func TestAPDFIsReadAsItIsSeenOrReported(t *testing.T) {
	documents.InterpretFor(t, time.Hour)
	read := pdfFolder(t)

	names := slices.Sorted(maps.Keys(pdfCases))
	if testing.Short() {
		names = quickPDFCases
	}

	for _, name := range names {
		c, ok := pdfCases[name]
		if !ok {
			t.Fatalf("there is no case %q", name)
		}

		got := read(t, c.bytes())
		if len(got.Pages) != 1 || c.text != "" && got.Pages[0].Text != c.text+"\n" {
			t.Errorf("%s: got %+v and %v, want %q", name, got.Pages, got.Err, c.text)
		}
		if len(got.Notes) > 0 && got.Skipped == "" {
			got.Skipped = pictureNote
		}
		if c.missed == "" && got.Skipped != "" || !strings.Contains(got.Skipped, c.missed) {
			t.Errorf("%s: it reports %q, want %q", name, got.Skipped, c.missed)
		}
	}
}

// pictureNote stands for the note on pictures, in a case that has no report.
const pictureNote = "only a note"

func TestAnUnchangedPDFKeepsItsNote(t *testing.T) {
	documents.InterpretFor(t, time.Hour)

	d := newDesk(t, "a.pdf", string(pdfCases["screenshot"].bytes()))
	d.sync(gently, "created a.pdf")
	d.sync(gently, "")
	if got := d.read[0]; !got.Current || !slices.Equal(got.Notes, []documents.NoteKind{documents.Pictures}) {
		t.Errorf("got %+v", got)
	}
}

func TestAPDFThatCannotBeRenderedKeepsItsText(t *testing.T) {
	documents.InterpretFor(t, time.Hour)
	documents.RenderUpTo(t, 1<<30) // more than PDFium's memory holds

	got := pdfFolder(t)(t, samplePDF{content: drawRows("Rates"), page: "/MediaBox[0 0 14000 14000]", morePages: 1}.bytes())
	if len(got.Pages) != 1 || !strings.Contains(got.Skipped, "to check page 1 and 1 later page") {
		t.Errorf("got %+v", got)
	}
}

func packedStream(mebibytes int) []byte {
	out := bytes.NewBufferString("%PDF-1.7\n1 0 obj <</Filter/FlateDecode>> stream\r\n")
	packer, _ := zlib.NewWriterLevel(out, zlib.BestSpeed)
	zeros := make([]byte, 1<<20)
	for range mebibytes {
		_, _ = packer.Write(zeros)
	}
	_ = packer.Close()

	return append(out.Bytes(), "\nendstream"...)
}

func TestAPDFThatUnpacksTooFarIsRefused(t *testing.T) {
	documents.InterpretFor(t, time.Hour)
	read := pdfFolder(t)
	stream := packedStream(257)
	if err := read(t, stream).Err; !strings.Contains(fmt.Sprint(err), "unpacks to more than 256 MiB") {
		t.Errorf("got %v", err)
	}

	// Pictures are not held whole, so they may be larger.
	picture := bytes.Replace(stream, []byte("1 0 obj <<"), []byte("9 0 obj <</Subtype/Image"), 1)
	if err := read(t, append(pdfCases["logo"].bytes(), picture...)).Err; err != nil {
		t.Error(err)
	}
}

// Whatever a PDF draws, reading it does not panic and gives text that can be stored.
func FuzzPDF(f *testing.F) {
	for _, name := range []string{"columns", "Hebrew", "filled field", "empty cell"} {
		f.Add(pdfCases[name].bytes())
	}

	read := pdfFolder(f)
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, page := range read(t, data).Pages {
			if !utf8.ValidString(page.Text) {
				t.Errorf("got %q", page.Text)
			}
		}
	})
}

func BenchmarkPDF(b *testing.B) {
	prose := slices.Repeat([]string{"A bike that comes back after the shop has closed is charged for another day, at 24 francs."}, 35)
	content := drawRows(append(prose, slices.Repeat([]string{"Tandem|40|200"}, 10)...)...)
	read := pdfFolder(b)
	read(b, samplePDF{content: content, morePages: 99}.bytes()) // so long that PDFium gets compiled

	for _, pages := range []int{10, 100} {
		data := samplePDF{content: content, morePages: pages - 1}.bytes()
		b.Run(fmt.Sprint("pages=", pages), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if err := read(b, data).Err; err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
