package sandbox

import (
	"bytes"
	"encoding/json"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// redactor removes secrets from what a command or a provider prints.
type redactor struct {
	hide func(string) string
	// margin is the room that one secret can take, escapes included. Half a secret is not recognized, so this
	// much is discarded next to every cut.
	margin int
}

func newRedactor(secrets []string) redactor {
	r := redactor{hide: secret.Hide(secrets...)}
	for _, s := range secrets {
		r.margin = max(r.margin, len("&#x2B;")*len(s))
	}
	return r
}

// sanitize returns s without secrets, as valid UTF-8 and within the limits.
func (r redactor) sanitize(s Status) Status {
	out := Status{State: s.State, Stderr: suffix(r.hide(s.Stderr), MaxLog), Why: prefix(r.hide(s.Why), maxWhy)}
	if usage := bytes.TrimSpace(s.Usage); len(usage) <= maxUsage && isObject(usage) && r.hide(string(usage)) == string(usage) {
		out.Usage = usage
	} else if len(usage) > 0 && string(usage) != "null" {
		out.Usage = []byte(`{"unreadable":true}`) // so that the launch counts as unreported, not as free
	}
	if s.State != Exited {
		return out
	}
	out.ExitCode, out.Stdout = s.ExitCode, suffix(r.hide(s.Stdout), MaxResult)
	out.Unpushed = s.Unpushed
	out.Discarded = s.Discarded
	if question := strings.TrimSpace(s.Question); s.ExitCode == 0 && question != "" {
		// JSON takes up to six bytes per byte, so a full result and a full question might not fit one mail.
		out.Question, out.Stdout = prefix(r.hide(question), MaxQuestion), suffix(out.Stdout, MaxLog)
	}
	return out
}

// isObject reports whether data is one JSON object without nested values, as usage is.
func isObject(data []byte) bool {
	return bytes.HasPrefix(data, []byte("{")) && !bytes.ContainsAny(data[1:], "{[") && json.Valid(data) && utf8.Valid(data)
}

// suffix returns the last n bytes of s at most, as valid UTF-8.
func suffix(s string, n int) string {
	return shorten.LastBytes(strings.ToValidUTF8(s, "\uFFFD"), n)
}

// prefix returns the first n bytes of s at most, as valid UTF-8. An ellipsis marks a cut.
func prefix(s string, n int) string {
	return shorten.FitBytes(strings.ToValidUTF8(s, "\uFFFD"), n)
}

// tail is a writer that keeps only the end of its input.
type tail struct {
	redactor
	size int

	mu  sync.Mutex
	buf []byte
	cut bool
}

func (r redactor) tail(size int) *tail { return &tail{redactor: r, size: size + 2*r.margin} }

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.buf = append(t.buf, p...); len(t.buf) > 2*t.size {
		t.buf, t.cut = append(t.buf[:0], t.buf[len(t.buf)-t.size:]...), true
	}
	return len(p), nil
}

// String returns what is kept, without secrets.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := t.hide(string(t.buf))
	if t.cut {
		text = text[min(t.margin, len(text)):]
	}
	return text
}

// wholeLines drops the line that a running command is still writing, which may end with half a secret.
func (r redactor) wholeLines(log string) string {
	if r.margin == 0 {
		return log
	}
	return log[:strings.LastIndexAny(log, "\r\n")+1]
}
