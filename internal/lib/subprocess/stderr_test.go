package subprocess_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestStderrHasNoSecret proves that no part of a secret is logged, however long the secret and its line are.
func TestStderrHasNoSecret(t *testing.T) {
	t.Parallel()
	for _, size := range []int{100, 5 << 10, 64 << 10} {
		secret := strings.Repeat("s3cr3t", size/6+1)[:size]
		hide := func(text string) string { return strings.ReplaceAll(text, secret, "[secret]") }
		for name, line := range map[string]string{
			"alone":             secret,
			"first":             secret + strings.Repeat(".", 200<<10),
			"across the limit":  strings.Repeat(".", 4<<10-50) + secret,
			"last":              strings.Repeat(".", 100<<10) + secret,
			"several":           strings.Repeat(secret, 1+(300<<10)/size),
			"after other bytes": strings.Repeat("\xff", 100<<10) + secret + secret,
		} {
			lines, last := subprocess.ReadStderr(strings.NewReader("begin\n"+line+"\r\nend"), hide)
			all := strings.Join(lines, "\n")
			if len(lines) != 3 || lines[0] != "begin" || lines[1] == "" || len(lines[1]) > 4<<10 || lines[2] != "end" || strings.Contains(all, "s3") {
				t.Errorf("a secret of %d bytes, %s: got %d lines, %.100q", size, name, len(lines), all)
			}
			if told := strings.Join(last, "\n"); strings.Contains(told, "s3") {
				t.Errorf("a secret of %d bytes, %s: the last words are %.100q", size, name, told)
			}
		}
	}
}

// TestLastWordsKeepTheCause: the line that explains a crash comes before its stack trace.
func TestLastWordsKeepTheCause(t *testing.T) {
	_, last := subprocess.ReadStderr(strings.NewReader("Cannot find package zod\n"+strings.Repeat("at\n", 40)+"exit"), nil)
	if got, want := strings.Join(last, " "), "Cannot find package zod at at at at … "+strings.Repeat("at ", 9)+"exit"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
