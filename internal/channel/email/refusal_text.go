package email

import (
	"errors"
	"regexp"
	"strings"

	"github.com/emersion/go-smtp"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// anyAddress also matches the address to which a server has rewritten the recipient's.
var anyAddress = lazy.Regexp(`[^\s<>]+@[^\s<>]+`)

// withoutRecipient removes addresses and the subject from a server's response within err. Servers quote them, and the
// error goes to the node log, which outlives an erasure.
func withoutRecipient(err error, r route) error {
	response, ok := errors.AsType[*smtp.SMTPError](err)
	if !ok {
		return err
	}
	subject := r.subject
	if strings.HasPrefix(strings.ToLower(subject), "re:") {
		subject = strings.TrimSpace(subject[len("re:"):])
	}
	user, _, _ := strings.Cut(r.to, "@")
	text := replaceWords(response.Message, subject, "[subject]")
	text = anyAddress.ReplaceAllLiteralString(text, "[address]")
	response.Message = replaceWords(text, user, "[address]")
	return err
}

// replaceWords replaces words in any case, but not where they are part of a longer word.
func replaceWords(text, words, with string) string {
	if words == "" {
		return text
	}
	// Only invalid UTF-8 would keep a quoted pattern from compiling.
	quoted := regexp.QuoteMeta(strings.ToValidUTF8(words, "\uFFFD"))
	return regexp.MustCompile(`(?i)(^|\W)`+quoted+`(\W|$)`).ReplaceAllString(text, "${1}"+with+"${2}")
}
