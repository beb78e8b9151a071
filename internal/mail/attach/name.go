package attach

import (
	"mime"
	"net/http"
	"path"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

const (
	maxName     = 200 // bytes; file systems take 255
	maxType     = 100
	maxExt      = 16
	unknownType = "application/octet-stream"
)

// CleanName returns a file's name as one line of text, without decision links or the folders that some clients send.
func CleanName(name string) string {
	name = links.Without(name)
	name = name[strings.LastIndexAny(name, `/\`)+1:]
	name = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(name, "\ufffd")))
	if strings.Trim(name, ".") == "" {
		return "file"
	}
	ext := path.Ext(name)
	if len(ext) > maxExt {
		ext = ""
	}
	return strings.TrimSpace(shorten.Bytes(strings.TrimSuffix(name, ext), maxName-len(ext), "") + ext)
}

// typeOf returns a media type without parameters: the declared one, else by the name, else by the content.
func typeOf(declared, name string, data []byte) string {
	candidates := []string{declared, mime.TypeByExtension(path.Ext(name))}
	if len(data) > 0 {
		candidates = append(candidates, http.DetectContentType(data))
	}
	for _, c := range candidates {
		c, _, _ = strings.Cut(c, ";")
		if t, _, err := mime.ParseMediaType(c); err == nil && strings.Contains(t, "/") && t != unknownType && len(t) <= maxType {
			return t
		}
	}
	return unknownType
}
