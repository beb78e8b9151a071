package cli

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestJSONHasNoTerminalControls(t *testing.T) {
	var got strings.Builder
	err := output{format: formatJSONL, w: &got}.json([]any{"\u009b2Jé", json.RawMessage("\"\u202e\x9b\"")})
	if want := `["\u009b2Jé","\u202e\ufffd"]` + "\n"; err != nil || got.String() != want {
		t.Errorf("got %q, %v; want %q", &got, err, want)
	}
}
