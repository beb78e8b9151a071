package textsearch_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// question is a line of a test set that asks for one of the right rows, or for none.
type question struct {
	Text  string   `json:"q"`
	Right []string `json:"right"`
}

// readSet reads a file of rows and questions, a JSON object each. Other lines count as neither.
func readSet(t *testing.T, path string) (documents []textsearch.Document, questions []question) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for lines := json.NewDecoder(file); ; {
		var line struct {
			question
			ID    string    `json:"id"`
			At    time.Time `json:"at"`
			Row   string    `json:"text"`
			About any       `json:"about"`
		}
		if err := lines.Decode(&line); errors.Is(err, io.EOF) {
			return documents, questions
		} else if err != nil {
			t.Fatal(err)
		}
		if line.Text != "" {
			questions = append(questions, line.question)
		}
		if line.ID != "" {
			documents = append(documents, textsearch.Document{ID: line.ID, Text: line.Row, About: names(line.About), At: line.At})
		}
	}
}

func names(about any) []string {
	var all []string
	list, _ := about.([]any)
	for _, name := range list {
		all = append(all, name.(string))
	}
	return all
}

// quality counts questions by what their first five hits hold.
type quality struct {
	answerable   int
	found        int // a right row
	strong       int // a right row that is not marked weak
	plain        int // a right row, with BM25
	stopped      int // the same without English stop words
	unanswerable int
	doubted      int // weak hits at most
}

func count(n *int, holds bool) {
	if holds {
		*n++
	}
}

func percent(n, of int) float64 { return 100 * float64(n) / float64(max(of, 1)) }

// measure adds a set. A name such as shop.de.jsonl chooses the baseline's stemmer.
func (m *quality) measure(t *testing.T, path string) {
	t.Helper()
	documents, questions := readSet(t, path)
	x, baseline := index(documents...), newBM25(cmp.Or(filepath.Ext(strings.TrimSuffix(path, ".jsonl")), ".en"), documents)
	for _, q := range questions {
		hits := x.Search(q.Text, 5, nil)
		strong := slices.DeleteFunc(slices.Clone(hits), func(h textsearch.Hit) bool { return h.Weak })
		if len(q.Right) == 0 {
			m.unanswerable++
			count(&m.doubted, len(strong) == 0)
			continue
		}
		right := func(h textsearch.Hit) bool { return slices.Contains(q.Right, h.ID) }
		m.answerable++
		count(&m.found, slices.ContainsFunc(hits, right))
		count(&m.strong, slices.ContainsFunc(strong, right))
		count(&m.plain, slices.ContainsFunc(baseline.search(q.Text, 5, nil), right))
		count(&m.stopped, slices.ContainsFunc(baseline.search(q.Text, 5, textsearch.FunctionWords), right))
	}
}

func (m quality) String() string {
	return fmt.Sprintf("%d questions: found %.1f %% (strong %.1f), BM25 %.1f, with stop words %.1f; no strong hit for %d of %d without an answer",
		m.answerable, percent(m.found, m.answerable), percent(m.strong, m.answerable), percent(m.plain, m.answerable), percent(m.stopped, m.answerable), m.doubted, m.unanswerable)
}

// TestQuality guards against regressions. The search was tuned on this model-labelled set, so it
// says nothing about fresh questions.
func TestQuality(t *testing.T) {
	var m quality
	m.measure(t, "testdata/ferries.jsonl")
	if percent(m.found, m.answerable) < 80 || percent(m.found-m.plain, m.answerable) < 3 || percent(m.doubted, m.unanswerable) < 75 {
		t.Errorf("%v; want 80 %% found, 3 points above BM25, and no strong hit for 75 %%", m)
	}
}

// TestQualityOfSet prints the figures for other sets: a line for each file pattern in a list.
func TestQualityOfSet(t *testing.T) {
	patterns := filepath.SplitList(os.Getenv("TENURE_RECALL_SET"))
	if len(patterns) == 0 {
		t.Skip("TENURE_RECALL_SET names no file of rows and questions")
	}
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		if len(paths) == 0 {
			t.Fatalf("no file matches %s (%v)", pattern, err)
		}
		var m quality
		for _, path := range paths {
			m.measure(t, path)
		}
		t.Logf("%s: %v", pattern, m)
	}
}
