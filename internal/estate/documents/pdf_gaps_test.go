package documents_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/estate/documents"
)

func TestANarrowGapInAPDFIsASpace(t *testing.T) {
	documents.InterpretFor(t, time.Hour)
	read := pdfFolder(t)
	line := func(operators string) string { return "BT /F 10 Tf 40 700 Td " + operators + " ET" }

	doubtful := []string{"a spaced-out price", "single digits", "single letters"}

	for name, c := range map[string]struct{ content, want string }{
		"single digits":      {line("(Sizes )Tj 1.7 Tc (57)Tj 0 Tc ( only)Tj"), "Sizes 57 only"},
		"single letters":     {line("(Sizes )Tj 1.7 Tc (SM)Tj 0 Tc ( only)Tj"), "Sizes SM only"},
		"between letters":    {line("[(Bikes from)-170(Monday)]TJ"), "Bikes from Monday"},
		"between digits":     {line("[(Sizes 5)-170(10 only)]TJ"), "Sizes 5 10 only"},
		"after a sign":       {line("[(Tandem)-170(@)-170(40 francs)]TJ"), "Tandem @ 40 francs"},
		"turned":             {"0 1 -1 0 800 0 cm " + line("[(Bikes from)-170(Monday)]TJ"), "Bikes from Monday"},
		"kerning":            {line("[(Sizes 5)-90(10 onl)60(y)]TJ"), "Sizes 510 only"},
		"spaced-out letters": {line("(Open on )Tj 1.7 Tc (MONDAY)Tj 0 Tc ( only)Tj"), "Open on MONDAY only"},
		"a spaced-out price": {line("(Costs )Tj 1.7 Tc (250)Tj 0 Tc ( or )Tj 1.7 Tc (25)Tj 0 Tc ( francs)Tj"), "Costs 250 or 25 francs"},
		"boxes of ink":       {line("/Span<</ActualText(1)>> BDC (1)Tj EMC (000 francs)Tj"), "1000 francs"},
	} {
		got := read(t, samplePDF{content: c.content}.bytes())
		if len(got.Pages) != 1 || got.Pages[0].Text != c.want+"\n" {
			t.Errorf("%s: got %+v and %v, want %q", name, got.Pages, got.Err, c.want)
		}
		if strings.Contains(got.Skipped, "stand apart") != slices.Contains(doubtful, name) {
			t.Errorf("%s: it reports %q", name, got.Skipped)
		}
	}
}
