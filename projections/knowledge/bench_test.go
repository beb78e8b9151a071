package knowledge_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/projections/knowledge"
)

// BenchmarkOpen chooses what a turn begins with, for a seat with a long history.
func BenchmarkOpen(b *testing.B) {
	var h history
	for i := range 500 {
		if _, err := h.keep(fmt.Sprintf("The customer of order %d wants boat number %d in green", i, i%90), time.Time{}); err != nil {
			b.Fatal(err)
		}
		h.turned(fmt.Sprint(i), fmt.Sprint("c", i%50), fmt.Sprintf("Please deliver order %d to harbour %d", i, i%7), fmt.Sprint("p", i%20))
	}
	h.Index()
	a := knowledge.Asking{Text: "Where is order 17 for the harbour?", People: []string{"p7"}, Conversation: "c7", Now: h.now()}
	mail := "Good morning! Our bookkeeper is away, and I am covering for her until Thursday. " + a.Text + " The customer rang twice already. Kind regards, Rui"
	for _, c := range [][2]string{{"question", a.Text}, {"mail", mail}} {
		a.Text = c[1]
		b.Run(c[0], func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				h.Open(a)
			}
		})
	}
}
