package gitmirror

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/job/forgetext"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	maxFindings = 10  // of each kind in a warning
	maxQuoted   = 200 // bytes
)

// Warning implements Staged.
func (s *stage) Warning(ctx context.Context, handle string) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, checkTimeout, errUnchecked)
	defer cancel()

	r := Review{Seat: fmt.Sprintf("%s <%[1]s@tenure.invalid>", handle)}
	r.Issue, _ = strconv.Atoi(path.Base(s.push.Ref)) // without one, every keyword counts

	// As they are stored: a format would convert them from the encoding that they claim.
	err := s.scan(ctx, r.Add, "rev-list", "--header", "--encoding=none", s.push.New, "^"+s.push.Start, "^"+s.base, "--")

	return r.Warning(), err
}

// A Review collects what a person should know about commits before she merges them.
type Review struct {
	Seat  string // its name and address, as in a commit
	Issue int

	phrases, people, unread findings
}

// Add reads a commit as `git rev-list --header` prints it.
func (r *Review) Add(commit []byte) {
	header, message, _ := strings.Cut(string(commit), "\n\n")
	id, _, _ := strings.Cut(header, "\n")
	if len(commit) >= maxOutput {
		r.unread.add(id, id)
	}

	for line := range strings.Lines(header) {
		field, value, _ := strings.Cut(line, " ")
		person := value[:strings.LastIndex(value, ">")+1] // the time follows
		if (field == "author" || field == "committer") && person != r.Seat {
			r.people.add(person, id)
		}
	}

	for _, phrase := range forgetext.Acts(strings.ReplaceAll("\n"+message, "\n    ", "\n"), r.Issue) {
		r.phrases.add(phrase, id)
	}
}

// Warning returns Markdown of a bounded length, or "" if there is nothing to say.
func (r *Review) Warning() string {
	return strings.TrimSpace(r.phrases.paragraph("commit messages have words that can close another issue, notify somebody or skip checks") +
		r.people.paragraph("commits name another author or committer than the seat") +
		r.unread.paragraph("commit messages are too long to be checked"))
}

// findings are the first maxFindings different texts of one kind, each with the first commit that had it.
type findings struct {
	quoted, commits []string
	more            bool
}

func (f *findings) add(text, commit string) {
	switch quoted := inlineCode(text); {
	case slices.Contains(f.quoted, quoted):
	case len(f.quoted) == maxFindings:
		f.more = true
	default:
		f.quoted = append(f.quoted, quoted)
		f.commits = append(f.commits, commit)
	}
}

func (f *findings) paragraph(about string) string {
	if len(f.quoted) == 0 {
		return ""
	}

	text := "Warning: " + about + ":\n"
	for i, quoted := range f.quoted {
		text += fmt.Sprintf("- %s in %.12s\n", quoted, f.commits[i])
	}
	if f.more {
		text += "- and more\n"
	}

	return text + "\n"
}

// inlineCode quotes a text of the sandbox, so that it stays one short piece of code in a reply.
func inlineCode(text string) string {
	return "`" + strings.Map(func(r rune) rune {
		if r == '`' || !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, shorten.FitBytes(strings.ToValidUTF8(text, "?"), maxQuoted)) + "`"
}
