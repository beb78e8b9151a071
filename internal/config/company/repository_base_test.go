package company_test

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func baseOf(written string) (string, error) {
	read, err := company.Parse("f", coderWith(coderLabel, coderLabel+", base: "+written))
	if err != nil {
		return "", err
	}

	return read.Roles[0].Sandbox.Repository.Base, nil
}

func TestBaseIsReadAsWritten(t *testing.T) {
	for _, name := range []string{"develop", "release/1.2", "1.10", "010", "1e3", "2026-01-04", "True", "no", "größe", "a@b", "tenured", "origins/x", "a/-b"} {
		if got, err := baseOf(name); err != nil || got != name {
			t.Errorf("%s: got %q and %v", name, got, err)
		}
	}
}

func TestBaseIsRefusedWithAdvice(t *testing.T) {
	for written, want := range map[string]string{
		"null":                      "remove the key",
		"' '":                       "is empty",
		"[a, b]":                    "one text",
		"refs/heads/release/1.2":    `write "release/1.2"`,
		"origin/develop":            `write "develop"`,
		"refs/remotes/origin/main":  `write "main"`,
		"'develop '":                `write "develop"`,
		"origin/":                   "not the name",
		"origin/HEAD":               "not the name",
		"refs/tags/v1":              "not the name",
		"--upload-pack=x":           "not the name",
		"'release/*'":               "not the name",
		"'main:other'":              "not the name",
		`"a\tb"`:                    "control character",
		"tenure":                    "outside tenure/",
		"tenure/dev/1":              "outside tenure/",
		"'https://a:hidden@b/tree'": "is an address",
		strings.Repeat("a", 256):    "shorten",
	} {
		_, err := baseOf(written)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "hidden") {
			t.Errorf("%s: got %s, want %s", written, got, want)
		}
	}
}

// Git itself judges each name that is accepted.
func FuzzBase(f *testing.F) {
	for name := range strings.SplitSeq(`a|a/b.c|a.|a/|/a|a//b|.a|a/.b|a..b|a.lock|a.lock/b|a@{1}|a b|a~|a^|a?|a[|a\b|-a|HEAD|a`+"\x7f", "|") {
		f.Add(name)
	}
	if _, err := exec.LookPath("git"); err != nil {
		f.Skip(err)
	}

	f.Fuzz(func(t *testing.T, name string) {
		got, err := baseOf(strconv.Quote(name))
		if err != nil || !utf8.ValidString(name) {
			return
		}

		out, err := exec.CommandContext(t.Context(), "git", "check-ref-format", "--branch", got).CombinedOutput()
		if err != nil || string(out) != got+"\n" {
			t.Errorf("%q is accepted, and git says %s", name, out)
		}
	})
}
