package textsearch_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

func day(text string) time.Time {
	at, err := time.Parse(time.DateOnly, text)
	if err != nil {
		panic(err)
	}
	return at
}

func ids(hits []textsearch.Hit) string {
	var all []string
	for _, h := range hits {
		all = append(all, h.ID)
	}
	return strings.Join(all, " ")
}

func index(documents ...textsearch.Document) *textsearch.Index {
	x := &textsearch.Index{}
	for _, d := range documents {
		x.Put(d)
	}
	return x
}

func TestSearch(t *testing.T) {
	x := index(
		textsearch.Document{ID: "lamp", Text: "The lamps were broken by hail.", About: []string{"Solveig Märtens", "@night-watch"}, At: day("2025-03-04")},
		textsearch.Document{ID: "boat", Text: "Three boats are rented until Sunday.", About: []string{"Ivo Brandt"}, At: day("2026-07-01")},
		textsearch.Document{ID: "rope", Text: "New ropes lie in logs/ropes_2.txt on the server.", At: day("2026-08-09")},
		textsearch.Document{ID: "海", Text: "船は明日出発します", At: day("2026-08-10")},
	)
	for query, want := range map[string]string{
		"What breaks a lamp?":             "lamp", // forms of a word, also irregular ones
		"Solveig":                         "lamp", // a name that no text has
		"martens":                         "lamp", // without its accents
		"@night-watch":                    "lamp", // a handle
		"What happened in March?":         "lamp", // a month that no text has
		"in spring 2025":                  "lamp",
		"3 boats":                         "boat", // a number in words
		"Who may hire a vessel?":          "boat", // a related word
		"ropes_2":                         "rope", // a part of a file name
		"出発":                              "海",
		"who was it then?":                "", // function words alone
		"":                                "",
		"volcanoes of Iceland and boats?": "boat", // one word of many
	} {
		if got := ids(x.Search(query, 1, nil)); got != want {
			t.Errorf("%q finds %q, want %q", query, got, want)
		}
	}
}

func TestSearchSaysWhy(t *testing.T) {
	x := index(textsearch.Document{ID: "a", Text: "The boat was sold to Ivo."})
	hits := x.Search("Who sells boats?", 5, nil)
	if len(hits) != 1 || !slices.Equal(hits[0].Why, []string{"sells", "boats"}) {
		t.Errorf("got %+v, want one hit because of sells and boats", hits)
	}
}

func TestSearchKeepsAndLimits(t *testing.T) {
	x := &textsearch.Index{}
	for i := range 9 {
		x.Put(textsearch.Document{ID: fmt.Sprint(i), Text: "boat", At: day("2026-01-01").AddDate(0, 0, i)})
	}
	odd := func(id string) bool { return strings.Contains("13579", id) }
	if got := ids(x.Search("boat", 3, odd)); got != "7 5 3" {
		t.Errorf("got %q, want the newest three odd ones of equals", got)
	}
	for _, limit := range []int{0, -1} {
		if hits := x.Search("boat", limit, nil); len(hits) != 0 {
			t.Errorf("limit %d: got %d hits", limit, len(hits))
		}
	}
}

func TestPutReplacesAndRemoveForgets(t *testing.T) {
	x := index(textsearch.Document{ID: "a", Text: "boat"}, textsearch.Document{ID: "b", Text: "lamp"})
	x.Put(textsearch.Document{ID: "a", Text: "rope"})
	x.Remove("b")
	x.Remove("unknown")
	if x.Len() != 1 || ids(x.Search("boat", 5, nil))+ids(x.Search("lamp", 5, nil)) != "" || ids(x.Search("rope", 5, nil)) != "a" {
		t.Errorf("%d documents; boat, lamp and rope find %q, %q and %q", x.Len(),
			ids(x.Search("boat", 5, nil)), ids(x.Search("lamp", 5, nil)), ids(x.Search("rope", 5, nil)))
	}
}

// FuzzIndex changes an index at random. It must count like a map, and must find and forget like
// an index that was filled afresh.
func FuzzIndex(f *testing.F) {
	f.Add([]byte("\x00\x01\x02\x81"), "boats and lamps, März 2026", "lamp")
	f.Add([]byte("\x03\x03\x83\x04\x84"), strings.Repeat("ß", 400), "\xff\xfe broken")
	f.Add([]byte("\x07\x08"), "'s ' '' ”’s 1.2.3 a_b:c 漢字かな ไทย 👩‍👩‍👧", "'s")
	f.Fuzz(func(t *testing.T, steps []byte, text, query string) {
		x, want := &textsearch.Index{}, map[string]textsearch.Document{}
		for i, step := range steps {
			id := fmt.Sprint(step % 8)
			if step >= 128 {
				x.Remove(id)
				delete(want, id)
				continue
			}
			d := textsearch.Document{ID: id, Text: text[i%(len(text)+1):], About: []string{query}, At: time.Unix(int64(step), 0)}
			x.Put(d)
			want[id] = d
		}
		if x.Len() != len(want) {
			t.Fatalf("%d documents, want %d", x.Len(), len(want))
		}
		fresh := &textsearch.Index{}
		for _, d := range want {
			fresh.Put(d)
		}
		for _, q := range []string{query, text} {
			if got, want := ids(x.Search(q, 9, nil)), ids(fresh.Search(q, 9, nil)); got != want {
				t.Errorf("after changes %q finds %q, in a fresh index %q", q, got, want)
			}
		}
	})
}
