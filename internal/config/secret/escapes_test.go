package secret_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

func eachRune(format string) func(string) string {
	return func(text string) string {
		var out strings.Builder
		for _, r := range text {
			fmt.Fprintf(&out, format, r)
		}
		return out.String()
	}
}

var spellings = []func(string) string{
	url.QueryEscape, url.PathEscape, html.EscapeString, eachRune("&#%d;"), eachRune("&#X%x"),
	strings.NewReplacer("&", "&amp;", "+", "&plus;", "/", "&sol;", "-", "&#x2D;", "ö", "&ouml;").Replace,
	strings.NewReplacer("%", "%25", "+", "%2b", "-", "%2d").Replace,
	func(text string) string {
		quoted, _ := json.Marshal(text)
		return string(quoted[1 : len(quoted)-1])
	},
}

func TestHideBehindAnyTwoEscapings(t *testing.T) {
	for _, value := range []string{"abCd+Ef12/Gh34==", "sk-0123_4567", `"wö%41 &lt;+\n'`} {
		for _, inner := range spellings {
			for _, outer := range spellings {
				text := "5% & a%20b: " + outer(inner(value)) + " &amp; more"
				if got := secret.Hide(value)(text); got != "5% & a%20b: [secret] &amp; more" {
					t.Errorf("%s in %s: got %s", value, text, got)
				}
			}
		}
	}
}

func TestRedactorHoldsAnEscapedSecretBack(t *testing.T) {
	for _, value := range []string{"+bCd+Ef12/Gh34==", "s-0123_456789abcdefghij", "a b c d e f"} {
		for _, spell := range spellings {
			var r secret.Redactor
			r.Hide(value)

			var shown strings.Builder
			for _, c := range "is " + spell(value) + " ." {
				shown.WriteString(r.Add(string(c)))
			}
			if got := shown.String() + r.Flush(); got != "is [secret] ." {
				t.Errorf("%s: got %s", spell(value), got)
			}
		}
	}
}

func FuzzHideAmongEscapes(f *testing.F) {
	f.Add(`%2&#x;&ampx;\u12&nGt;%25`)
	f.Fuzz(func(t *testing.T, around string) {
		const value = "abCd+Ef12/Gh34=="
		for _, spell := range spellings {
			if got := secret.Hide(value)(around + " " + spell(value) + " " + around); strings.Contains(got, " "+spell(value)+" ") {
				t.Errorf("got %q", got)
			}
		}
	})
}
