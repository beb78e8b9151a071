package approval_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
)

func TestKeptArgs(t *testing.T) {
	longest := `{"a":"` + strings.Repeat("é", 128) + `"}`
	hide := strings.NewReplacer("s3cret", "[hidden]").Replace
	for args, want := range map[string]string{
		`{"b":"A-17","a":9.50,"note":"for Anna"}`: `{"a":9.50,"b":"A-17"}`,
		`{"a":9007199254740993}`:                  `{"a":9007199254740993}`,
		`{"a":false,"b":null}`:                    `{"a":false,"b":null}`,
		`{"a":["Anna"],"b":{"a":"Anna"}}`:         ``,
		`{"A":"Anna"}`:                            ``,
		`{"a":"key s3cre\u0074","b":1}`:           `{"b":1}`,
		`null`:                                    ``,
		longest:                                   longest,
		strings.Replace(longest, "é", "éx", 1):    ``,
	} {
		if got := approval.KeptArgs([]byte(args), []string{"a", "b"}, hide); string(got) != want {
			t.Errorf("of %s it keeps %s, want %s", args, got, want)
		}
	}
}
