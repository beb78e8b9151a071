package documents

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// A report says that an answer may be wrong or missing. What is only worth knowing is a note, so that reports stay rare.

// A NoteKind is something worth knowing about a file.
type NoteKind string

// The kinds, as the command prints them in JSON.
const (
	Pictures  NoteKind = "pictures"
	Markup    NoteKind = "markup"
	Media     NoteKind = "media"
	SiteFiles NoteKind = "site-files"
)

var noteTexts = map[NoteKind]string{
	Pictures:  "pictures without a description, videos or sounds were not read",
	Markup:    "a site generator's markup for addresses, pictures or layout stays as it is written",
	Media:     "files of pictures, videos or sounds were left out",
	SiteFiles: "a site's styles, scripts, fonts or settings were left out; of the styles, only .css files are checked for rules that hide",
}

// A Note names all files of which the same is worth knowing.
type Note struct {
	Kind  NoteKind `json:"kind"`
	Text  string   `json:"text"`
	Files []string `json:"files"`
}

// Notes returns one note for each kind that some of the documents have.
func Notes(all []Document) []Note {
	files := map[NoteKind][]string{}
	for _, d := range all {
		for _, kind := range d.Notes {
			files[kind] = append(files[kind], d.key())
		}
	}

	notes := []Note{}
	for _, kind := range slices.Sorted(maps.Keys(files)) {
		notes = append(notes, Note{Kind: kind, Text: noteTexts[kind], Files: files[kind]})
	}

	return notes
}

func (r *reading) note(kind NoteKind) {
	if !slices.Contains(r.notes, kind) {
		r.notes = append(r.notes, kind)
	}
}

// textless has the extensions and the names of files that have no prose. Other JSON or YAML may have, such as a FAQ.
var textless = map[NoteKind]string{
	Media: ".png .jpg .jpeg .gif .svg .webp .avif .ico .bmp .mp4 .webm .mov .mp3 .ogg .wav",
	SiteFiles: ".css .scss .sass .less .js .mjs .map .woff .woff2 .ttf .otf .eot .webmanifest " +
		"_category_.json _category_.yml _config.yml _meta.json book.toml config.toml hugo.toml mkdocs.yml toc.yml " +
		"package.json package-lock.json gemfile gemfile.lock cname _redirects sitemap.xml",
}

// textlessKind reports false for a file that may have text.
func textlessKind(name string) (NoteKind, bool) {
	base := strings.ToLower(path.Base(name))
	for kind, list := range textless {
		if names := strings.Fields(list); slices.Contains(names, base) || slices.Contains(names, path.Ext(base)) {
			return kind, true
		}
	}

	return "", false
}
