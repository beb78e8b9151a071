package realmodel_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// line is a row or a question, in the format of internal/lib/textsearch/testdata.
type line struct {
	ID, Text, Q string
	At          time.Time
	About       any
	Right       []string

	vector textsearch.Vector
}

func readSet(t *testing.T, path string, e *llm.Embeddings) (rows, questions []line) {
	var texts []string
	var lines []line
	for text := range bytes.Lines(read(t, path)) {
		var l line
		if err := json.Unmarshal(text, &l); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		if said := []rune(l.Text + l.Q); len(said) > 0 {
			lines, texts = append(lines, l), append(texts, string(said[:min(len(said), 1000)])) // as much as a node sends
		}
	}
	for i, vector := range embed(t, e, texts) {
		if lines[i].vector = vector; lines[i].Q == "" {
			rows = append(rows, lines[i])
		} else {
			questions = append(questions, lines[i])
		}
	}
	return rows, questions
}

func embed(t *testing.T, e *llm.Embeddings, texts []string) (all []textsearch.Vector) {
	for some := range slices.Chunk(texts, 8) {
		vectors, err := e.Embed(t.Context(), some)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, vectors...)
	}
	return all
}

func cosine(a, b textsearch.Vector) float64 {
	var ab, aa, bb float64
	for i := range a.Values {
		x, y := float64(int8(a.Values[i])), float64(int8(b.Values[i]))
		ab, aa, bb = ab+x*y, aa+x*x, bb+y*y
	}
	return ab / math.Sqrt(aa*bb)
}

// nearest is a plain search by vectors.
func nearest(rows []line, to textsearch.Vector, limit int) []textsearch.Hit {
	hits := make([]textsearch.Hit, len(rows))
	for i, row := range rows {
		hits[i] = textsearch.Hit{ID: row.ID, Score: cosine(row.vector, to)}
	}
	slices.SortStableFunc(hits, func(a, b textsearch.Hit) int { return cmp.Compare(b.Score, a.Score) })
	return hits[:min(len(hits), limit)]
}

// found counts questions, by words, by vectors and by both.
type found struct {
	answerable, unanswerable int
	right                    [3]int // one of the first five hits is
	doubted                  [3]int // there is no answer, and no strong hit
}

func (f *found) add(rows, questions []line, everyday []textsearch.Vector) {
	var index textsearch.Index
	for _, row := range rows {
		d := textsearch.Document{ID: row.ID, Text: row.Text, At: row.At}
		names, _ := row.About.([]any)
		for _, name := range names {
			d.About = append(d.About, name.(string))
		}
		index.Put(d)
		index.PutVector(row.ID, row.vector)
	}
	for _, q := range questions {
		if len(q.Right) > 0 {
			f.answerable++
		} else {
			f.unanswerable++
		}
		for way, hits := range [][]textsearch.Hit{index.Search(q.Q, 5, nil), nearest(rows, q.vector, 5), index.SearchWith(q.Q, q.vector.Among(everyday), 5, nil)} {
			if slices.ContainsFunc(hits, func(h textsearch.Hit) bool { return slices.Contains(q.Right, h.ID) }) {
				f.right[way]++
			}
			if len(q.Right) == 0 && !slices.ContainsFunc(hits, func(h textsearch.Hit) bool { return !h.Weak }) {
				f.doubted[way]++
			}
		}
	}
}

// TestRecall prints how often a search finds a right row: a line for each pattern of -real.sets.
func TestRecall(t *testing.T) {
	needModels(t)
	m := model{*serverURL, *modelName}
	if m.url == "" {
		if err := embeddingModel.download(); err != nil {
			t.Fatal(err)
		}
		m = embeddingModel.load(t, startOllama(t), "")
	}
	e := &llm.Embeddings{Endpoint: llm.Endpoint{URL: m.url + "/v1/embeddings", Model: m.name}, Width: *width}
	everyday := embed(t, e, textsearch.Everyday)
	for _, pattern := range filepath.SplitList(*sets) {
		paths, err := filepath.Glob(pattern)
		if len(paths) == 0 {
			t.Fatalf("no file matches %s (%v)", pattern, err)
		}
		var f found
		for _, path := range paths {
			rows, questions := readSet(t, path, e)
			f.add(rows, questions, everyday)
		}
		percent := func(way int) float64 { return 100 * float64(f.right[way]) / float64(max(f.answerable, 1)) }
		t.Logf("%s: %d questions: words %.1f %%, vectors %.1f, both %.1f; of %d without an answer, no strong hit for %d by words and %d by both",
			filepath.Base(pattern), f.answerable, percent(0), percent(1), percent(2), f.unanswerable, f.doubted[0], f.doubted[2])
	}
}
