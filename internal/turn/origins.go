package turn

import (
	"fmt"
	"log/slog"

	"github.com/seat-tenure/tenure/events"
)

// originsOf returns where a turn's mail came from, by id; nil if nothing is known.
func originsOf(todo []trigger) (origins map[string]events.MailOrigin) {
	for _, t := range todo {
		if o := t.mail.Origin(); o != (events.MailOrigin{}) {
			if origins == nil {
				origins = map[string]events.MailOrigin{}
			}
			origins[t.mail.ID] = o
		}
	}
	return origins
}

// outsideSource returns a mail's source, unless the sender already says it.
func outsideSource(m events.Mail) string {
	if m.Source == m.From() {
		return ""
	}
	return m.Origin().Source
}

// skipDetail describes the completion that mail was skipped for.
func skipDetail(log *slog.Logger, m events.Mail, by events.TurnCompleted) string {
	return fmt.Sprintf("recorded at epoch %d by %s", by.Epoch, by.Owner) + warnOfSource(log, m, by)
}

// warnOfSource warns if a mail's id was another source's: to CloudEvents, that makes it another event. It returns the
// words for that, or "".
func warnOfSource(log *slog.Logger, m events.Mail, by events.TurnCompleted) string {
	first, known := by.Origins[m.ID]
	source := m.Origin().Source
	if !known || first.Source == source {
		return ""
	}
	log.Warn("mail_id_reused", "source", source, "first_source", first.Source,
		"do", "if these are different events, send this one again with an id that is unique across sources")
	return fmt.Sprintf(" for source %q, but this mail has source %q", first.Source, source)
}
