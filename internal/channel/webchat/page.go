package webchat

import (
	"bytes"
	"cmp"
	_ "embed" // the script is part of the program
	"fmt"
	"html"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// script is built from internal/node/console/ui/chat by `make web`, and committed: go install has no Node.
//
//go:embed dist/widget.js
var script []byte

var scriptTag = `"` + events.Digest(string(script))[:16] + `"`

// pageHTML names the script relative to itself, so that it works under a proxy's prefix too.
const pageHTML = `<!doctype html>
<html lang="%s">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1, interactive-widget=resizes-content">
<meta name="color-scheme" content="light dark">
<meta name="robots" content="noindex">
<link rel="icon" href="data:,">
<title>%s</title>
<body>
<noscript>%s</noscript>
<script src="%s/widget.js" data-page defer></script>
`

func (r *request) title() string {
	return cmp.Or(r.role.Web.Title, r.role.Title, r.words.Get(texts.Title))
}

// page is the chat on a page of its own, which the role's origins may frame.
func (*Server) page(r *request) *refusal {
	h := r.w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; "+
		"form-action 'none'; frame-ancestors 'self' "+strings.Join(r.role.Web.Origins, " "))
	fmt.Fprintf(r.w, pageHTML, r.words.Code(), html.EscapeString(r.title()), html.EscapeString(r.words.Get(texts.NeedsJavaScript)), r.role.Handle)
	return nil
}

// redirect leads from /chat/HANDLE/ to the page.
func (r *request) redirect() *refusal {
	page := url.URL{Path: "../" + r.role.Handle, RawQuery: r.URL.RawQuery}
	r.w.Header().Set("Location", page.String())
	r.status = http.StatusFound
	r.w.WriteHeader(r.status)
	return nil
}

func (*Server) script(r *request) *refusal {
	h := r.w.Header()
	h.Set("Content-Type", "text/javascript; charset=utf-8")
	h.Set("Cache-Control", "public, max-age=300")
	h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	h.Set("ETag", scriptTag)
	http.ServeContent(r.w, r.Request, "", time.Time{}, bytes.NewReader(script))
	return nil
}

// settings tells the script what to show, and what it need not try to send.
func (s *Server) settings(r *request) *refusal {
	web, files := r.role.Web, attach.MaxFiles
	if web.Limits.Files == 0 {
		files = 0
	}
	return r.respond(http.StatusOK, map[string]any{
		"title": r.title(), "greeting": web.Greeting, "require_sign_in": web.RequireSignIn,
		"max_text": maxText, "max_files": files, "max_file_bytes": attach.MaxBytes,
		"escalates": s.escalates(r), "language": r.words.Code(), "texts": r.words.All(),
	})
}
