package records_test

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/aggregates/records"
)

func TestEachPieceOfATableHasWholeRowsUnderItsHeader(t *testing.T) {
	for name, c := range map[string]struct{ head, row string }{
		"plain":        {"| Boat | Deposit |\n|---|--:|\n", "| canoe | 40 |\n"},
		"no borders":   {"Boat | Deposit\r\n:-- | --\r\n", "canoe | 40\r\n"},
		"quoted":       {"> | Boat | Deposit |\n> |-|-|\n", "> | canoe | 40 |\n"},
		"padded":       {"| Boat" + strings.Repeat(" ", 1500) + "| Deposit |\n|-|-|\n", "| canoe | 40 |\n"},
		"wordy header": {"| " + strings.Repeat("Boat ", 900) + "| Deposit |\n|-|-|\n", "| canoe | 40 |\n"},
		"empty header": {"| | |\n|-|-|\n| Boat | Deposit |\n", "| canoe | 40 |\n"},
		"long rows":    {"| Boat | Deposit |\n|-|-|\n", "| canoe " + strings.Repeat("Red. ", 130) + "| 40 |\n"},
		"HTML":         {"<table>\n<tr><th>Boat<th>Deposit</tr>", "\n<tr>\n<td>canoe\n<td>40\n</tr>"},
	} {
		for _, p := range records.Pieces("All in francs:\n\nAs of May\n\n"+c.head+strings.Repeat(c.row, 300), 1000) {
			above, _, hasRows := strings.Cut(p.Lead+p.Text, "canoe")
			labelled := strings.Contains(above, "Deposit") && strings.Contains(above, "francs")
			if hasRows && !labelled || strings.Count(p.Text, "canoe") != strings.Count(p.Text, c.row) {
				t.Fatalf("%s: got %q", name, p)
			}
		}
	}
}

func TestARowThatIsCutKeepsItsNameAndColumns(t *testing.T) {
	pieces := records.Pieces("| Boat | Note | Deposit |\n|-|-|-|\n| canoe | "+strings.Repeat("Red. ", 700)+"| 40 |", 1000)
	last := pieces[len(pieces)-1]
	_, row, _ := strings.Cut(last.Lead+last.Text, "|-|-|-|\n")
	if !strings.HasPrefix(row, "| canoe |") || strings.Count(row, "|") != 4 {
		t.Errorf("got %q", last)
	}
}

func FuzzPieces(f *testing.F) {
	f.Add("# ä\n\nb\n\n|c|d|\n|-|-|\n", "|é|2|\n", uint8(20))
	f.Add("<table><tr>a</tr>", "<tr>ü</tr></table>a|b\n-|-\n", uint8(0))
	f.Add("---\ntitle: \"\\xff\"\n---\n", "|\n-|\n\n", uint8(9))

	f.Fuzz(func(t *testing.T, head, row string, extra uint8) {
		text := strings.ToValidUTF8(head+strings.Repeat(row, 40)+head, "")
		limit := utf8.UTFMax + int(extra)
		if title, _ := records.FrontMatter(text); !utf8.ValidString(title) || strings.Contains(title, "\n") {
			t.Errorf("the title is %q", title)
		}

		var whole strings.Builder
		for _, p := range records.Pieces(text, limit) {
			if len(p.Text) > limit || len(p.Lead) >= 2000 || !utf8.ValidString(p.Lead+p.Text) {
				t.Fatalf("got %q", p)
			}
			whole.WriteString(p.Text)
		}
		if whole.String() != text {
			t.Error("the pieces do not make up the text")
		}
	})
}

// The bytes per second should not fall with the size.
func BenchmarkPieces(b *testing.B) {
	for name, unit := range map[string]string{"rows": "| a | 1 |\n", "one-row": "| a ", "tables": "\na|b\n-|-\n", "html": "<table></table>"} {
		for _, size := range []int{400_000, 4_000_000} {
			text := "a|b\n-|-\n" + strings.Repeat(unit, size/len(unit))
			b.Run(fmt.Sprint(name, "/", size), func(b *testing.B) {
				b.SetBytes(int64(size))
				for b.Loop() {
					records.Pieces(text, 8<<10)
				}
			})
		}
	}
}
