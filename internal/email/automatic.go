package email

import (
	"regexp"
	"strings"

	"github.com/emersion/go-message/textproto"
)

// Why a message is not answered. They appear in the node's log.
const (
	skipBounce    = "bounce"
	skipList      = "list"
	skipAutomatic = "automatic"
	skipOwn       = "own"
	skipNoSender  = "no_sender"
	skipStranger  = "not_allowed"
	skipTooMany   = "too_many"
	skipTooLarge  = "too_large"
)

var (
	bounceSender = regexp.MustCompile(`^(mailer-daemon|postmaster)@`)
	robotSender  = regexp.MustCompile(`^((.*[-_.+])?(no[-_.]?reply|do[-_.]?not[-_.]?reply)([-_.+].*)?|owner-.*|.*-(request|bounces)(\+.*)?)@`)
)

// automatic returns why a message must not be answered by a program (RFC 3834), or "".
func automatic(fields textproto.Header, from string) string {
	word := func(name string) string {
		first, _, _ := strings.Cut(withoutComments(fields.Get(name)), ";")
		return strings.ToLower(strings.TrimSpace(first))
	}
	precedence, submitted, suppress := word("Precedence"), word("Auto-Submitted"), word("X-Auto-Response-Suppress")
	switch {
	case ownID.MatchString(strings.Trim(fields.Get("Message-Id"), "<>")): // even if a relay dropped the other marks
		return skipAutomatic
	case strings.ReplaceAll(word("Return-Path"), " ", "") == "<>", word("Content-Type") == "multipart/report",
		fields.Has("X-Failed-Recipients"), bounceSender.MatchString(from):
		return skipBounce
	case fields.Has("List-Id"), fields.Has("List-Post"), fields.Has("List-Unsubscribe"), precedence == "list":
		return skipList
	case submitted != "" && submitted != "no", precedence == "bulk", precedence == "junk", precedence == "auto_reply",
		fields.Has("X-Autoreply"), fields.Has("X-Autorespond"), suppress == "all", robotSender.MatchString(from):
		return skipAutomatic
	}
	return ""
}
