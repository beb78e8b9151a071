package email

import "github.com/seat-tenure/tenure/internal/lib/lazy"

// replyPrefixes lacks VS, which marks a reply in Finnish but a forward in Norwegian and Danish. It also lacks Ref,
// which people type before the number of an order.
const replyPrefixes = `re|r|aw|sv|svar|antw|antwort|odp|res|rif|rép|vá|ynt|atb|ats|bls|vastaus|отв|ответ|відп|απ|σχετ|השב|رد|回复|回覆|答复|答覆|返信|답장|회신`

var (
	// subjectTags matches what gateways and ticket systems put before a subject, such as [EXTERNAL] or ***SPAM***.
	subjectTags  = lazy.Regexp(`(?i)^((\[[^\]:]*\]|\*+[^*:]*\*+|(ext|extern|external|spam):)\s*)+`)
	replySubject = lazy.Regexp(`(?i)^(` + replyPrefixes + `)\s*(\[\d+\]|\(\d+\)|\^\d+)?\s*[:：]`)
	otherSubject = lazy.Regexp(`(?i)^\[?[\pL\pM.]{1,20}( [\pL\pM.]{1,10})?\s*(\[\d+\])?[:：]|\(fwd\)$`)
)

// isReply reports whether a message is a reply and no forward. Both refer to earlier messages, and every language has
// its own prefixes for them. An unknown prefix counts as a forward's: then the agent reads too much, not too little.
func isReply(subject string, refers bool) bool {
	subject = subjectTags.ReplaceAllString(subject, "")
	return replySubject.MatchString(subject) || refers && !otherSubject.MatchString(subject)
}
