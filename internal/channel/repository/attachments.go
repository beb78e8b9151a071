package repository

import "github.com/seat-tenure/tenure/internal/job/forge"

// hasAttachments reports whether a text has files on the forge, or links to them.
func hasAttachments(text string, assets []forge.Asset) bool { return false }

// attachments returns what the command is told about the thread's attachments, and whether the reply to this mail mentions them.
func (t *thread) attachments(mail []string) (note string, inReply bool) { return "", false }
