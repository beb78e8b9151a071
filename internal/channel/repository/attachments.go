package repository

import (
	"slices"

	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// attachmentLink matches the address of an uploaded file, whether it stands alone, in Markdown or in an img tag.
var attachmentLink = lazy.Regexp(`(?i)(?:^|[^\w-])attachments/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}` + // Gitea
	`|/user-attachments/(?:assets|files)/\w|user-images\.githubusercontent\.com/\d` + // GitHub
	`|//github\.com/[\w.-]+/[\w.-]+/(?:assets|files)/\d+/` + // GitHub's older uploads
	`|/user/\d+/files/[\da-f]{8}-`) // GitHub Enterprise Server

// hasAttachments reports whether a text has files on the forge, or links to them.
func hasAttachments(text string, assets []forge.Asset) bool {
	return len(assets) > 0 || attachmentLink.MatchString(text)
}

// attachments returns what the command is told about the thread's attachments, and whether the reply to this mail mentions them.
// It names no file: an outsider can attach one to her issue after a writer has read that.
func (t *thread) attachments(mail []string) (note string, inReply bool) {
	inBrief := t.showsText() && hasAttachments(t.Body, t.Assets)
	inReply = inBrief && t.countOf(ofLabel, mail)+t.countOf(ofBareLabel, mail) > 0

	for _, r := range t.remarks {
		if r.attached && !r.muted {
			inBrief = true
			inReply = inReply || slices.Contains(mail, r.id)
		}
	}
	if !inBrief {
		return "", false
	}

	return "The issue or its comments have attachments, such as screenshots or logs. They were not passed on to you. " +
		"If you need one, do not guess its content. Ask for it as text.", inReply
}
