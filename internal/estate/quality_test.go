package estate_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/estate/documents"
)

type question struct {
	Question  string
	Documents []string           // that answer it
	Earlier   []records.Exchange // the turns before it
}

// BenchmarkQuality reports how often a page of the right document is among a turn's passages, beside the first three of SQLite's FTS5.
// TENURE_DOCUMENT_SETS lists folders, each with a folder docs of Markdown files and a file questions.jsonl.
func BenchmarkQuality(b *testing.B) {
	sets := filepath.SplitList(os.Getenv("TENURE_DOCUMENT_SETS"))
	if len(sets) == 0 {
		b.Skip("TENURE_DOCUMENT_SETS is not set")
	}
	for _, dir := range sets {
		b.Run(filepath.Base(dir), func(b *testing.B) {
			questions, index := questionsIn(b, dir), estate.NewIndex()
			var whole, pages [][2]string // a document's name, and a text
			documentOf := map[string]string{}
			for _, d := range documentsIn(b, dir) {
				text, err := os.ReadFile(filepath.Join(dir, "docs", d.Name))
				if err != nil || d.Err != nil {
					b.Fatal(d.Name, err, d.Err)
				}
				whole = append(whole, [2]string{d.Name, string(text)})
				for _, p := range d.Pages {
					index.Put(records.Record{Kind: events.EstatePage, ID: p.Path, Version: 1, Text: p.Text, Origin: records.Origin{Document: d.Name}})
					documentOf[p.Path], pages = d.Name, append(pages, [2]string{d.Name, p.Text})
				}
			}
			found := make([][]string, len(questions))
			for b.Loop() {
				for i, q := range questions {
					found[i] = nil
					for _, p := range index.Passages(q.Question, q.Earlier) {
						found[i] = append(found[i], documentOf[p.Path])
					}
				}
			}
			b.ReportMetric(b.Elapsed().Seconds()*1000/float64(b.N*len(questions)), "ms/question")
			b.ReportMetric(percentRight(questions, found), "tenure")
			for name, texts := range map[string][][2]string{"documents": whole, "pages": pages} {
				b.ReportMetric(percentRight(questions, askFTS5(b, "unicode61", texts, questions)), "fts5-"+name)
				b.ReportMetric(percentRight(questions, askFTS5(b, "porter unicode61", texts, questions)), "porter-"+name)
			}
		})
	}
}

func documentsIn(b *testing.B, dir string) []documents.Document {
	folder, err := documents.Open(filepath.Join(dir, "docs"), "help/")
	if err != nil {
		b.Fatal(err)
	}
	defer folder.Close()
	if err := folder.Read(b.Context(), documents.NewStored("help/", nil), func() {}); err != nil {
		b.Fatal(err)
	}
	return folder.Documents
}

func questionsIn(b *testing.B, dir string) (all []question) {
	data, err := os.ReadFile(filepath.Join(dir, "questions.jsonl"))
	if err != nil {
		b.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		var q question
		if err := json.Unmarshal([]byte(line), &q); err != nil {
			b.Fatal(err)
		}
		all = append(all, q)
	}
	return all
}

func percentRight(questions []question, found [][]string) float64 {
	right := 0
	for i, q := range questions {
		if slices.ContainsFunc(found[i], func(name string) bool { return slices.Contains(q.Documents, name) }) {
			right++
		}
	}
	return 100 * float64(right) / float64(len(questions))
}

var wordInQuestion = regexp.MustCompile(`[\pL\pN]+`)

// askFTS5 asks for any of a question's words, and ranks by BM25.
func askFTS5(b *testing.B, tokenizer string, texts [][2]string, questions []question) (found [][]string) {
	var script strings.Builder
	fmt.Fprintf(&script, "create virtual table t using fts5(name unindexed, body, tokenize='%s'); begin;\n", tokenizer)
	for _, t := range texts {
		fmt.Fprintf(&script, "insert into t values (cast(x'%x' as text), cast(x'%x' as text));\n", t[0], t[1])
	}
	script.WriteString("commit;\n")
	for _, q := range questions {
		words := slices.Compact(slices.Sorted(slices.Values(wordInQuestion.FindAllString(strings.ToLower(q.Question), -1))))
		fmt.Fprintf(&script, "select json_group_array(name) from (select name from t where t match '\"%s\"' order by rank limit 3);\n", strings.Join(words, `" OR "`))
	}
	sqlite := exec.CommandContext(b.Context(), "sqlite3", "-bail")
	sqlite.Stdin = strings.NewReader(script.String())
	out, err := sqlite.CombinedOutput()
	if err != nil {
		b.Fatalf("sqlite3: %v: %.300s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		var names []string
		if err := json.Unmarshal([]byte(line), &names); err != nil {
			b.Fatal(err)
		}
		found = append(found, names)
	}
	return found
}
