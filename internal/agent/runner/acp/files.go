package acp

import (
	"bytes"
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"unicode/utf8"

	sdk "github.com/coder/acp-go-sdk"
)

// Limits of the files that go into a prompt, in bytes. Agents have the path of every file, but some may read only in
// their working folder.
const (
	MaxFile     = 3 << 20 // in base64 it stays below the 5 MB that some providers allow
	maxTextFile = 128 << 10
	maxFiles    = 8 << 20
)

// File is an attachment of the turn.
type File struct {
	Path string
	Data []byte
}

// blocks returns the files that the agent takes in a prompt. Their content decides, since their senders chose the type.
func blocks(files []File, agent string, can sdk.PromptCapabilities) (all []sdk.ContentBlock) {
	room := maxFiles
	for _, f := range files {
		if len(f.Data) == 0 || len(f.Data) > min(room, MaxFile) {
			continue
		}
		media, uri := http.DetectContentType(f.Data), (&url.URL{Scheme: "file", Path: f.Path}).String()
		var resource sdk.EmbeddedResourceResource
		switch image := can.Image && slices.Contains([]string{"image/png", "image/jpeg", "image/gif", "image/webp"}, media); {
		case image && agent != geminiCLI: // which drops image blocks from a prompt that has a resource
			all, room = append(all, sdk.ImageBlock(base64.StdEncoding.EncodeToString(f.Data), media)), room-len(f.Data)
			continue
		case !can.EmbeddedContext:
			continue
		case image, media == "application/pdf":
			resource.BlobResourceContents = &sdk.BlobResourceContents{Uri: uri, MimeType: &media, Blob: base64.StdEncoding.EncodeToString(f.Data)}
		case len(f.Data) <= maxTextFile && utf8.Valid(f.Data) && !bytes.Contains(f.Data, []byte{0}):
			resource.TextResourceContents = &sdk.TextResourceContents{Uri: uri, MimeType: new("text/plain"), Text: string(f.Data)}
		default:
			continue
		}
		all, room = append(all, sdk.ResourceBlock(resource)), room-len(f.Data)
	}
	return all
}
