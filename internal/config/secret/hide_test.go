package secret_test

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

// TestHide: a secret is removed however a language writes it, and what was JSON still is.
func TestHide(t *testing.T) {
	hide := secret.Hide("pa\"ss&wörd/1😀\\", "short", "first line\n  second line\n", "second line, and more")
	inner, err := json.Marshal(`{"key": "pa\"ss&w\u00f6rd/1\ud83d\ude00\\"}`)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, text, want string }{
		{"as it is", "is pa\"ss&wörd/1😀\\.", "is [secret]."},
		{"JavaScript", `"is pa\"ss&wörd/1😀\\"`, `"is [secret]"`},
		{"Go", `"is pa\"ss\u0026wörd/1😀\\\n"`, `"is [secret]\n"`},
		{"Python", `"is pa\"ss&w\u00f6rd/1\ud83d\ude00\\"`, `"is [secret]"`},
		{"PHP", `"is pa\"ss&w\u00f6rd\/1\ud83d\ude00\\"`, `"is [secret]"`},
		{".NET", `"is pa\u0022ss\u0026w\u00F6rd/1\uD83D\uDE00\\"`, `"is [secret]"`},
		{"JSON in JSON", string(inner), `"{\"key\": \"[secret]\"}"`},
		{"several", `first line, second line, short, "first line"`, `[secret], [secret], short, "[secret]"`},
		{"one in another", "second line, and more", "[secret]"},
		{"none", `C:\users\u12 \ud83d \`, `C:\users\u12 \ud83d \`},
	} {
		if got := hide(c.text); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
		if strings.HasPrefix(c.text, `"`) && !json.Valid([]byte(hide(c.text))) {
			t.Errorf("%s: %s is no JSON any more", c.name, hide(c.text))
		}
	}
}

// TestHideInJSON: JSON stays JSON where a secret is not within a string.
func TestHideInJSON(t *testing.T) {
	hide := secret.Hide("12345678", `{"user":"acme","key":"k"}`)
	for text, want := range map[string]string{
		`{"account":12345678,"n":7}`:                        `{"account":"[secret]","n":7}`,
		`[-99123456780.5e1,"12345678","a\"",12345678]`:      `["[secret]","[secret]","a\"","[secret]"]`,
		`[1234567812345678]`:                                `["[secret]"]`,
		`{"reply": {"user":"acme","key":"k"}, "more": "x"}`: `{"reply": "[secret]", "more": "x"}`,
		`account 123456789 of {12345678}`:                   `account [secret]9 of {[secret]}`,
	} {
		if got := hide(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

// BenchmarkHide has the output of an agent that quotes files.
func BenchmarkHide(b *testing.B) {
	hide, text := secret.Hide("correct-horse-battery", "another/secret"), strings.Repeat(`{"text":"a line\\nand \"another\""}`, 1<<15)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		hide(text)
	}
}

// TestHideTakesLittleMemory: agents and servers write long texts, and many at once.
func TestHideTakesLittleMemory(t *testing.T) {
	hide := secret.Hide("another/secret")
	quoting := strings.Repeat(`{\"text\":\"a line\\\\nand \\\"another\\\"\"}`, 1<<15)
	for _, text := range []string{quoting, quoting + " %25252525 &amp;amp;amp;amp;"} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		hide(text)
		runtime.ReadMemStats(&after)
		if took := after.TotalAlloc - before.TotalAlloc; took > 5*uint64(len(text)) {
			t.Errorf("it took %d bytes for %d", took, len(text))
		}
	}
}
