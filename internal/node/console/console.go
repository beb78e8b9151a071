// Package console has the pages that a node serves to browsers.
//
// The pages hold no data. They read the public API, for which a browser signs in with
// `tenure open`. Their sources are in ui/, and `make web` builds them into dist/, which is
// committed: go install has no Node.
//
// Visible pages poll. A subscription to turns would not replace that, since the pages also show inboxes, jobs
// and logs. Markdown is turned into elements, and never into HTML text. Charts are HTML, so that each bar has
// a name and can take the keyboard's focus.
//
// The company's editor has no rules of its own: it asks for a dry run whenever typing pauses. It runs in a
// shadow root with constructed style sheets, so the content security policy needs no exception.
package console

import (
	"embed"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed dist
var dist embed.FS

// policy lets a page load and reach nothing but the node that it came from.
const policy = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Handler serves the console at / and /assets/ to anyone.
func Handler() http.Handler {
	pages, err := fs.Sub(dist, "dist")
	if err != nil {
		panic(err) // the folder is embedded
	}
	files := http.FileServerFS(pages)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		if strings.HasPrefix(r.URL.Path, "/assets/") { // their names change with what they hold
			h.Set("Cache-Control", "public, max-age=31536000, immutable")
		}
		files.ServeHTTP(w, r)
	})
}
