package integration_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/integration"
)

func FuzzParseOutput(f *testing.F) {
	for out, valid := range map[string]bool{
		`{"findings":[]}`: true, `{"findings":[{"problem":"p","seat":null}],"took":1}` + "\r\n": true,
		``: false, `null`: false, `{}`: false, `{"findings":[{}]}`: false, `{"findings":"none"}`: false, `{"findings":[]} done`: false,
	} {
		if _, err := integration.ParseOutput([]byte(out)); (err == nil) != valid {
			f.Errorf("%q: got %v", out, err)
		}
		f.Add([]byte(out))
	}
	f.Fuzz(func(t *testing.T, out []byte) {
		want, _ := integration.ParseOutput(out)
		again, _ := json.Marshal(map[string]any{"findings": want})
		if got, err := integration.ParseOutput(again); err != nil || !slices.Equal(got, want) {
			t.Errorf("%v reads back as %v, %v", want, got, err)
		}
	})
}
