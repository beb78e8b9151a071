package secret_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

func TestRedactorHidesWhatHideDoesHoweverItIsSplit(t *testing.T) {
	values := []string{"sk-sk-0123456789", "89abcdefgh", `pa"ss wörd/x`, "postgres://ada:hunter2hunter2@db/shop", "line-one-of-it\nline-two-of-it"}
	words := append([]string{"hunter2hunter2", `pa\"ss w\u00f6rd\/x`, `\u0070a\\\"ss wörd/x`, "sk-", "sk-sk-01234567", "abcdefgh", "s", " ", "\n", `\`, "é", "ask me"}, values...)
	rapid.Check(t, func(t *rapid.T) {
		text := "It is " + strings.Join(rapid.SliceOfN(rapid.SampledFrom(words), 0, 12).Draw(t, "words"), "")
		var r secret.Redactor
		r.Hide(values[:2]...)
		r.Hide(values[2:]...)
		shown := ""
		for runes := []rune(text); len(runes) > 0; {
			n := rapid.IntRange(1, min(len(runes), 20)).Draw(t, "runes")
			shown, runes = shown+r.Add(string(runes[:n])), runes[n:]
		}
		if shown, want := shown+r.Flush(), secret.Hide(values...)(text); shown != want {
			t.Fatalf("got %q, want %q", shown, want)
		}
	})
}

func TestRedactorDelaysNoOtherWordAndConfirmsNoGuess(t *testing.T) {
	var r secret.Redactor
	r.Hide("sk-0123456789")
	for _, step := range [][2]string{
		{"Hello", "Hello"}, {" sk-012", " "}, {" or", "sk-012 or"}, // a right guess
		{" sk-999", " "}, {" or", "sk-999 or"}, // stalls as a wrong one does
	} {
		if got := r.Add(step[0]); got != step[1] {
			t.Errorf("%q shows %q, want %q", step[0], got, step[1])
		}
	}
}
