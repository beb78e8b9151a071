package textsearch_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// orders returns an index whose documents all have the same words, beside a customer and a number. They are put in any
// order, and into slots that were used before.
func orders(n int) *textsearch.Index {
	var x textsearch.Index
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(n + n/10) {
		x.Put(textsearch.Document{ID: fmt.Sprint(i), At: time.Unix(int64(i), 0), Text: fmt.Sprintf("order parcel late k%dx n%dx", i%300, i)})
		x.Remove(fmt.Sprint(i % (n / 10)))
	}
	return &x
}

// TestCommonWordsKeepTheBestHits compares with a search that scores every document.
func TestCommonWordsKeepTheBestHits(t *testing.T) {
	t.Parallel()
	x := orders(3000)
	except := []string{"3299", "500", "500", "unknown"}
	for _, query := range []string{"order", "Is my parcel late?", "order n400x", "The order is late. What of k200x?", "k7x parcel n2000x", "n500x"} {
		got := x.SearchExcept(query, textsearch.Vector{}, 20, except)
		want := x.Search(query, 20, func(id string) bool { return id != "3299" && id != "500" })
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%q:\n got %v\nwant %v", query, got, want)
		}
	}
}

func BenchmarkCommonWords(b *testing.B) {
	x := orders(10_000)
	const query = "The order is late. What of k200x?"
	b.Run("every document", func(b *testing.B) {
		for b.Loop() {
			x.Search(query, 5, nil)
		}
	})
	b.Run("candidates", func(b *testing.B) {
		for b.Loop() {
			x.SearchExcept(query, textsearch.Vector{}, 5, nil)
		}
	})
}
