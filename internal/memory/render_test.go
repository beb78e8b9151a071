package memory_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/memory"
)

func TestRender(t *testing.T) {
	for data, want := range map[string]string{
		`"hello"`:          "hello",
		`{"text":"hello"}`: "hello",
		`null`:             "",
		`{}`:               "",
		`17`:               "17",
		`{"to":"Oslo","from":"Riga","paid":false,"coupon":null}`: "to: Oslo\nfrom: Riga\npaid: false\ncoupon: null",
		`{"id":18446744073709551617,"total":10.50}`:              "id: 18446744073709551617\ntotal: 10.50",
		`{"items":[{"sku":"A","n":2},{"sku":"B"}]}`:              "items[0].sku: A\nitems[0].n: 2\nitems[1].sku: B",
	} {
		if got := memory.Render(2000, []byte(data)); got != want {
			t.Errorf("%s: got %q, want %q", data, got, want)
		}
	}
}

func TestRenderShortensLongValuesFirst(t *testing.T) {
	got := memory.Render(2000, []byte(`{"text":"`+strings.Repeat("é", 5000)+`","order":90210}`), []byte(`{"rush":true}`))
	if !strings.HasSuffix(got, "é…\norder: 90210\nrush: true") || utf8.RuneCountInString(got) != 2000 {
		t.Errorf("got %d characters: %s", utf8.RuneCountInString(got), got)
	}
}

func FuzzRender(f *testing.F) {
	f.Add([]byte(`{"a":[1,{"b":"\ud800"}],"":{"":null}}`))
	f.Add([]byte(strings.Repeat(`{"key":[`, 50) + `1,}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got := memory.Render(200, data); utf8.RuneCountInString(got) > 200 || !utf8.ValidString(got) {
			t.Errorf("got %q", got)
		}
	})
}
