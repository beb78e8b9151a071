package documents

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/charsets"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// Limits of a folder.
const (
	maxFiles   = 20_000 // with folders
	maxDepth   = 16
	maxName    = 1 << 10   // bytes of a path within it
	maxAllText = 128 << 20 // which is all that an estate holds
)

// conversion is part of each stamp. Raise it when the same file is to make other pages.
const conversion = "5"

// One of these is part of the stamp of a document that has a report or a note, so that each sync repeats it.
const (
	incomplete = " incomplete"
	noted      = " noted"
)

const hiddenByDots = "the dots at the start of its name make it a hidden file; rename it if the agent is to read it"

// A Document is a file of the folder.
type Document struct {
	Name string // its path within the folder
	Path string // of its page, or the folder of its sections; "" if it is no document

	// Read sets the following. Pages is nil unless it is known what the document should have.
	Pages   []Page
	Stamp   string // with Pages; see stampOf
	Current bool   // its pages are as it would make them
	Skipped string // why all or some of it makes no pages
	Notes   []NoteKind
	Err     error // why it could not be read
}

// A Folder is an open folder of documents. No link leads out of it, since strangers may get to read what it has.
type Folder struct {
	Documents []Document // sorted by name
	Explain   bool       // read even a slow document again, to say what is missed in it

	root *os.Root
	pdfs pdfReader
}

// Open lists the documents of a folder, whose pages are to lie under prefix. It refuses names that would get the same path.
func Open(dir, prefix string) (*Folder, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, display.PathError(err))
	}
	f, entries := &Folder{root: root}, 0
	err = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		entries++
		hidden := name != "." && isHidden(path.Base(name))
		switch {
		case err != nil: // with --delete, its documents would count as missing
			return fmt.Errorf("%s: %w", display.Text(name), display.PathError(err))
		case entries > maxFiles:
			return fmt.Errorf("%s has more than %d files; sync its folders one by one, each to its own prefix", dir, maxFiles)
		case hidden && entry.IsDir():
			if strings.HasPrefix(entry.Name(), "...") { // it has the pages below one that is named like that
				f.Documents = append(f.Documents, Document{Name: name, Skipped: hiddenByDots})
			}

			return fs.SkipDir
		case strings.Count(name, "/") >= maxDepth || len(name) > maxName:
			return fmt.Errorf("%s is more than %d folders deep, or has more than %d bytes; move it up", display.Text(name), maxDepth, maxName)
		case !hidden && !entry.IsDir():
			f.Documents = append(f.Documents, documentAt(prefix, name))
		case strings.HasPrefix(entry.Name(), "..."): // GitBook names a page after its title, which may begin like that
			f.Documents = append(f.Documents, Document{Name: name, Skipped: hiddenByDots})
		}
		return nil
	})
	if err == nil {
		err = checkCollisions(f.Documents)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Close releases the folder.
func (f *Folder) Close() {
	f.pdfs.close()
	_ = f.root.Close() // nothing was written
}

// isHidden also knows what Word and archives from macOS leave behind.
func isHidden(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") || name == "__MACOSX"
}

func documentAt(prefix, name string) Document {
	if kind, ok := textlessKind(name); ok {
		return Document{Name: name, Notes: []NoteKind{kind}}
	}
	if formatOf(name) == unknownFormat {
		return Document{Name: name, Skipped: "it is not Markdown, text, HTML, PDF or Word (.docx); if it has text, save it as one of those"}
	}
	return Document{Name: name, Path: pagePath(prefix, name)}
}

// checkCollisions also refuses a document whose path lies where another has its sections.
func checkCollisions(all []Document) error {
	var errs []error
	names := map[string]string{}
	collide := func(a, b, page string) {
		errs = append(errs, fmt.Errorf("%q and %q would both become %s; rename one", a, b, page))
	}
	for _, d := range all {
		if other, taken := names[d.Path]; taken && d.Path != "" {
			collide(other, d.Name, d.Path)
		}
		names[d.Path] = d.Name
	}
	for _, d := range all {
		for i, c := range d.Path {
			if other, taken := names[d.Path[:i]]; c == '/' && taken {
				collide(other, d.Name, d.Path[:i])
			}
		}
	}
	return errors.Join(errs...)
}

// key names a document in the origin of its pages, in the same way on every system.
func (d Document) key() string { return norm.NFC.String(strings.ToValidUTF8(d.Name, "\ufffd")) }

// Read converts the documents, unless the stored pages show that they are current. It calls done after each.
func (f *Folder) Read(ctx context.Context, stored Stored, done func()) error {
	size := 0
	for i := range f.Documents {
		d := &f.Documents[i]
		if d.Path != "" {
			d.Err = f.read(ctx, d, stored.byDocument[d.key()])
		} else if d.isStyleSheet() {
			d.Skipped = f.reportOnStyleSheet(d.Name)
		}
		for _, p := range d.Pages {
			size += len(p.Text)
		}
		if size > maxAllText {
			return fmt.Errorf("the documents have more than %d MiB of text, which is all that an estate holds", maxAllText>>20)
		}
		if err := context.Cause(ctx); err != nil {
			return err
		}
		done()
	}
	return nil
}

func (f *Folder) read(ctx context.Context, d *Document, stored []records.Path) error {
	data, err := f.readFile(d.Name)
	if err != nil {
		return err
	}
	file := events.Digest(string(data))
	if isCurrent(file, stored) {
		d.Current = true
		return nil
	}
	if formatOf(d.Name).isSlow() && !f.Explain && isCurrent(file+incomplete, stored) {
		d.Current = true
		d.Skipped = "it has not changed, and was not read in full; --dry-run says what was missed"

		return nil
	}
	if formatOf(d.Name).isSlow() && isCurrent(file+noted, stored) {
		d.Current = true
		d.Notes = []NoteKind{Pictures} // the only kind that such a document can have

		return nil
	}

	r, err := textOf(ctx, &f.pdfs, d.Name, data)
	empty := strings.TrimSpace(r.text) == ""
	switch {
	case err != nil:
		return err
	case r.draft:
		d.Skipped = "it is a draft"
		d.Pages = []Page{}

		return nil
	case empty && formatOf(d.Name) == pdfFormat: // it says something, so its old pages are not obsolete
		d.Skipped = "it has no text" + tryOCR
		return nil
	case empty && len(r.missed) > 0: // likewise
		d.Skipped = strings.Join(r.missed, ". Also, ")

		return nil
	case empty:
		d.Skipped, d.Pages = "it has no text", []Page{}
		return nil
	}

	d.Notes = r.notes
	if len(r.missed) > 0 {
		d.Skipped = "it is synced, but " + strings.Join(r.missed, ". Also, ")
		file += incomplete
	} else if len(r.notes) > 0 {
		file += noted
	}

	pages, err := split(d.Path, r.text)
	digests := map[string]string{}
	for _, p := range pages {
		digests[p.Path] = events.Digest(p.Text)
	}
	d.Pages, d.Stamp = pages, stampOf(file, digests)
	return err
}

// isStyleSheet is false for a hidden file, which has its report already.
func (d Document) isStyleSheet() bool {
	return slices.Contains(d.Notes, SiteFiles) && strings.EqualFold(path.Ext(d.Name), ".css")
}

// reportOnStyleSheet returns "" if the sheet neither hides nor strikes out. It is not applied to the pages that link to it, since
// their stamps depend only on their own files. One that cannot be read fails no sync, since it makes no pages.
func (f *Folder) reportOnStyleSheet(name string) string {
	data, err := f.readFile(name)
	if err != nil {
		return "it may hide text on the pages that use it, and could not be checked: " + err.Error()
	}

	var r reading
	r.reportRules(clean(charsets.DecodeLossy(data, ""))) // an invalid byte changes no property
	if len(r.missed) == 0 {
		return ""
	}

	return "the sync does not apply it to the pages that use it, and " + strings.Join(r.missed, ". Also, ") +
		". Check those pages, and then leave it out of the folder"
}

func (f *Folder) readFile(name string) ([]byte, error) {
	tooLarge := fmt.Errorf("it is larger than %d MiB; divide it into several documents", maxFile>>20)
	switch info, err := f.root.Stat(name); {
	case err != nil:
		return nil, fmt.Errorf("%w; links are followed only within the folder", display.PathError(err))
	case !info.Mode().IsRegular(): // opening a pipe would wait
		return nil, errors.New("it is not a file")
	case info.Size() > maxFile:
		return nil, tooLarge
	}
	file, err := f.root.Open(name)
	if err != nil {
		return nil, display.PathError(err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFile+1))
	if len(data) > maxFile {
		return nil, tooLarge
	}
	return data, err
}
