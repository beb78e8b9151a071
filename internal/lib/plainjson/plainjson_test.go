package plainjson_test

import (
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

func TestHTMLStaysAsItIs(t *testing.T) {
	value := []any{"<a>&\n", json.RawMessage("{\n\"<\": 1}")}
	const want = `["<a>&\n",{"<":1}]`
	if got, err := plainjson.Marshal(value); string(got) != want || err != nil {
		t.Errorf("Marshal = %q, %v", got, err)
	}
	if got, err := plainjson.Line(value); string(got) != want+"\n" || err != nil {
		t.Errorf("Line = %q, %v", got, err)
	}
}

func TestNothingIsReturnedOfABadValue(t *testing.T) {
	if got, err := plainjson.Marshal([]any{1, json.RawMessage("{")}); got != nil || err == nil {
		t.Errorf("Marshal = %q, %v", got, err)
	}
}

func TestUnescapeSeparatorsLeavesOtherEscapes(t *testing.T) {
	got := plainjson.UnescapeSeparators([]byte(`"\u2028\\u2028\\\u2029\n"`))
	if want := "\"\u2028" + `\\u2028\\` + "\u2029" + `\n"`; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
