package events

import (
	"encoding/json"
	"fmt"
	"strings"
)

// StreamBlobs holds bytes, not events: the files of mail and the sessions of agents.
const StreamBlobs Stream = "BLOBS"

// HeaderAttachments lists a mail's files as JSON. Builds below feature level 3 ignore it.
const HeaderAttachments = "attachments"

// maxAttachments bounds that header, in bytes.
const maxAttachments = 64 << 10

// Attachment describes a file that came with a mail.
type Attachment struct {
	Name    string `json:"name"`
	Type    string `json:"type"`               // a media type, as the sender gave it
	Charset string `json:"charset,omitempty"`  // the encoding that the sender declared, if the file is not UTF-8
	Bytes   int64  `json:"bytes"`              // -1 if that is not known
	LeftOut string `json:"left_out,omitempty"` // why the file was not stored
	Path    string `json:"path,omitempty"`     // where a program finds it; set for the length of a turn
	Fetch   string `json:"fetch,omitempty"`    // the name by which a service asks for it; likewise

	// Where it is stored. Agents are not shown these.
	Scope  string `json:"scope,omitempty"` // see FilesOf
	Mail   string `json:"mail,omitempty"`  // the id of its mail
	Digest string `json:"sha256,omitempty"`
}

const filesPrefix = "from:"

// FilesOf returns the scope in which the files of a sender's mail in a conversation are stored. Either may be "", and neither
// has a line break. Up to release 0.6.0 it was the mail's scope of memory, which two customers could share. Every release
// reads a file from the scope that its mail names.
func FilesOf(sender, conversation string) string { return filesPrefix + sender + "\n" + conversation }

// ParseFilesOf is the inverse of FilesOf.
func ParseFilesOf(scope string) (sender, conversation string, ok bool) {
	names, ok := strings.CutPrefix(scope, filesPrefix)
	if !ok {
		return "", "", false
	}

	return strings.Cut(names, "\n")
}

func encodeAttachments(h Header, files []Attachment) error {
	if len(files) == 0 {
		return nil
	}
	list, err := json.Marshal(files)
	if len(list) > maxAttachments {
		return fmt.Errorf("the list of attachments has %d bytes, and %d are the most", len(list), maxAttachments)
	}
	h.Set(HeaderAttachments, string(list))
	return err
}

// decodeAttachments reports a list that it cannot read as one missing file, because the mail is still worth
// working on. Senders on plain NATS may use the header for something else.
func decodeAttachments(h Header) (files []Attachment) {
	list := h.Get(HeaderAttachments)
	if list != "" && (len(list) > maxAttachments || json.Unmarshal([]byte(list), &files) != nil) {
		return []Attachment{{Name: "attachments", Type: "application/octet-stream", Bytes: -1, LeftOut: "the mail's list of files cannot be read"}}
	}
	for i := range files {
		files[i].Fetch = ""
		if files[i].Path, files[i].Mail = "", ""; files[i].LeftOut == "" {
			files[i].Mail = h.Get(HeaderID) // whatever the list says, it names no file of other mail
		}
	}
	return files
}
