package textsearch_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

const many = 20_000

// generated returns documents whose words are as unevenly common as those of a language: the
// words of the test set come first, made-up ones follow.
func generated(b *testing.B) (documents []textsearch.Document, queries []string) {
	b.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	words := strings.Fields(`the a to of and in is for it on we was with by customer not at from that order mail are ship price
		day week invoice call office printer new server ask pay delivery meeting change report send contract stock device`)
	for i := range 30_000 {
		words = append(words, fmt.Sprintf("%c%c%c%cen%d", 'a'+i%26, 'a'+i/26%26, 'a'+i/676%26, 'a'+i%7, i%3))
	}
	zipf := rand.NewZipf(random, 1.1, 4, uint64(len(words)-1))
	text := func(length int) string {
		var s []string
		for range length {
			s = append(s, words[zipf.Uint64()])
		}
		return strings.Join(s, " ")
	}
	start := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range many {
		documents = append(documents, textsearch.Document{ID: fmt.Sprint("row", i), Text: text(10 + random.IntN(40)),
			About: []string{words[random.IntN(500)]}, At: start.Add(time.Duration(i) * time.Hour)})
	}
	for range 500 {
		queries = append(queries, text(5+random.IntN(10))+" last winter?")
	}
	return documents, queries
}

func BenchmarkSearch20000(b *testing.B) {
	documents, queries := generated(b)
	x := index(documents...)
	var took []time.Duration
	for i := 0; b.Loop(); i++ {
		start := time.Now()
		x.Search(queries[i%len(queries)], 20, nil)
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)*99/100].Microseconds())/1000, "p99-ms")
}

// BenchmarkSearchWith20000 is BenchmarkSearch20000 with vectors of a usual width.
func BenchmarkSearchWith20000(b *testing.B) {
	documents, queries := generated(b)
	x, random := index(documents...), rand.New(rand.NewPCG(3, 4))
	vector := func() textsearch.Vector {
		values := make([]float32, 1024)
		for i := range values {
			values[i] = float32(random.NormFloat64())
		}
		v, err := textsearch.Quantize("m", values)
		if err != nil {
			b.Fatal(err)
		}
		return v
	}
	for _, d := range documents {
		x.PutVector(d.ID, vector())
	}
	for i := 0; b.Loop(); i++ {
		x.SearchWith(queries[i%len(queries)], vector(), 20, nil)
	}
}

func BenchmarkPut20000(b *testing.B) {
	documents, _ := generated(b)
	for b.Loop() {
		index(documents...)
	}
}

// BenchmarkSearchRareWords20000 finds few documents, so it shows what a search costs for the size of the index alone.
func BenchmarkSearchRareWords20000(b *testing.B) {
	documents, _ := generated(b)
	x := index(documents...)
	x.Put(textsearch.Document{ID: "rare", Text: "order 4711 is a zeppelin"})

	for b.Loop() {
		x.SearchExcept("4711 zeppelin", textsearch.Vector{}, 8, nil)
	}
}
