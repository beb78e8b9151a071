package bodylimit_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
)

func TestBlanksWeighNothing(t *testing.T) {
	if got, want := bodylimit.Weight([]byte("[ { },\n{\t} ]")), bodylimit.Weight([]byte("[{},{}]")); got != want {
		t.Errorf("got %d, want %d", got, want)
	}
}

// FuzzWeight: the weight covers every value and map that the decoder makes, and nothing that is within a string.
func FuzzWeight(f *testing.F) {
	f.Add([]byte(`{"a\\":[1,{ },{ "\"":{"b":[[]]}}],"c":"{[,:"}`))
	var least func(v any) int
	least = func(v any) (n int) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				n += bodylimit.WeightOfValue + least(item)
			}
		case map[string]any:
			for _, item := range v {
				n += 2*bodylimit.WeightOfValue + least(item)
			}
			n += min(len(v), 1) * bodylimit.WeightOfMap
		}
		return n
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var v any
		if got := bodylimit.Weight(text); json.NewDecoder(bytes.NewReader(text)).Decode(&v) == nil && got < least(v) {
			t.Errorf("got %d, want at least %d", got, least(v))
		}
		quoted, _ := json.Marshal(string(text))
		if got := bodylimit.Weight(quoted); got != 0 {
			t.Errorf("as a string it weighs %d", got)
		}
	})
}
