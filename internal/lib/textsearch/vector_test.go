package textsearch_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

func vector(t *testing.T, model string, values ...float32) textsearch.Vector {
	t.Helper()
	v, err := textsearch.Quantize(model, values)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestQuantize(t *testing.T) {
	if v := vector(t, "m", 0.5, -0.25, 0); v.Model != "m" || !slices.Equal(v.Values, []byte{127, 256 - 64, 0}) {
		t.Errorf("got %+v", v)
	}
	nan, inf := float32(math.NaN()), float32(math.Inf(-1))
	for _, values := range [][]float32{nil, {}, {0, 0}, {1, nan}, {inf, 1}} {
		if v, err := textsearch.Quantize("m", values); err == nil {
			t.Errorf("%v became %v, want an error", values, v)
		}
	}
}

// TestSearchWithFewDocuments: to some models all texts are much alike. What has nothing to do with the
// question is no answer there either, in a small memory too.
func TestSearchWithFewDocuments(t *testing.T) {
	x := index(textsearch.Document{ID: "near", Text: "Canoe."}, textsearch.Document{ID: "far", Text: "Soup."})
	x.PutVector("near", vector(t, "m", 3, 1, 0, 0))
	x.PutVector("far", vector(t, "m", 3, 0, 1, 0))
	others := []textsearch.Vector{vector(t, "m", 3, 0, 0, 1), vector(t, "m", 3, 0, 0, -1)}
	for _, c := range []struct {
		question textsearch.Vector
		want     string
	}{
		{vector(t, "m", 3, 1, 0, 0), "near"},
		{vector(t, "m", 3, -1, 0, 0), ""},
	} {
		if got := ids(x.SearchWith("boat", c.question.Among(others), 5, nil)); got != c.want {
			t.Errorf("%v found %q, want %q", c.question.Values, got, c.want)
		}
	}
}

func TestSearchWith(t *testing.T) {
	x := index(textsearch.Document{ID: "word", Text: "The boat is green."}, textsearch.Document{ID: "both", Text: "A boat for hire."},
		textsearch.Document{ID: "near", Text: "Canoe."}, textsearch.Document{ID: "far", Text: "Soup."}, textsearch.Document{ID: "other", Text: "Tea."})
	x.PutVector("both", vector(t, "m", 1, 0.1, 0))
	x.PutVector("near", vector(t, "m", 1, 0, 0))
	x.PutVector("far", vector(t, "m", 0, 0, 1))
	x.PutVector("other", vector(t, "another", 1, 0, 0))
	x.PutVector("word", vector(t, "m", 1, 0))
	x.PutVector("unknown", vector(t, "m", 1, 0, 0))

	hits := x.SearchWith("boat", vector(t, "m", 1, 0, 0), 5, nil)
	if got := ids(hits); got != "both near word" && got != "both word near" {
		t.Fatalf("got %q, want what both ways find before what one finds", got)
	}
	if !slices.Equal(hits[0].Why, []string{"boat", "meaning"}) {
		t.Errorf("why is %q", hits[0].Why)
	}
	if got := ids(x.SearchWith("boat", vector(t, "m", 1, 0, 0), 5, func(id string) bool { return id == "near" })); got != "near" {
		t.Errorf("kept %q, want near alone", got)
	}
	for _, unusable := range []textsearch.Vector{{}, {Model: "m"}, vector(t, "m", 1), vector(t, "new", 1, 0, 0), {Model: "m", Values: make([]byte, 3)}} {
		if got, want := ids(x.SearchWith("boat", unusable, 5, nil)), ids(x.Search("boat", 5, nil)); got != want {
			t.Errorf("with vector %v: got %q, want %q as without", unusable, got, want)
		}
	}
}

// TestSimilarTextsDoNotOutvoteARareWord: greetings that share the question's name are all near it, and the answer is not.
func TestSimilarTextsDoNotOutvoteARareWord(t *testing.T) {
	x := index(textsearch.Document{ID: "answer", Text: "I sold the kayak.", About: []string{"Signe"}})
	x.PutVector("answer", vector(t, "m", 0.1, 0, 1))
	for i := range 20 {
		greeting, other := fmt.Sprint("greeting", i), fmt.Sprint("other", i)
		x.Put(textsearch.Document{ID: greeting, Text: "Hello, Signe!"})
		x.PutVector(greeting, vector(t, "m", 1, 1, 0))
		x.Put(textsearch.Document{ID: other, Text: "Soup."})
		x.PutVector(other, vector(t, "m", 0.01, 1, 0))
	}
	if got := ids(x.SearchWith("What became of Signe's kayak?", vector(t, "m", 1, 0, 0), 1, nil)); got != "answer" {
		t.Errorf("got %q", got)
	}
}

func TestAStrayWordDoesNotOutrankAMeaning(t *testing.T) {
	x := index(textsearch.Document{ID: "stray", Text: "The kitchen is painted green."}, textsearch.Document{ID: "meant", Text: "Our ferry came late."})
	x.PutVector("stray", vector(t, "m", 0, 1))
	x.PutVector("meant", vector(t, "m", 2, 1))
	if got := ids(x.SearchWith("Warum hatte unser green Schiff gestern Verspätung?", vector(t, "m", 1, 0), 5, nil)); got != "meant stray" {
		t.Errorf("got %q", got)
	}
}
