package documents_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/estate/documents"
)

// desk is a folder, and an estate that is only the rules of package records.
type desk struct {
	t     *testing.T
	dir   string
	pages map[string]records.Record
	ops   int
	read  []documents.Document // by the last sync
}

func newDesk(t *testing.T, files ...string) *desk {
	d := &desk{t: t, dir: t.TempDir(), pages: map[string]records.Record{}}
	d.write(files...)
	return d
}

func (d *desk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// write takes names and contents in turn.
func (d *desk) write(files ...string) {
	for file := range slices.Chunk(files, 2) {
		path := filepath.Join(d.dir, file[0])
		d.must(os.MkdirAll(filepath.Dir(path), 0o700))
		d.must(os.WriteFile(path, []byte(file[1]), 0o600))
	}
}

func (d *desk) do(q records.Request) {
	d.t.Helper()
	d.ops++
	q.Kind, q.By, q.Op = events.EstatePage, records.ByPerson("ada"), records.OpID(fmt.Sprint(d.ops))
	d.must(q.Validate())
	next, _, err := records.Decide(d.pages[q.ID], q, records.Situation{MaxSize: 1 << 30})
	d.must(err)
	d.pages[q.ID] = next
}

func (d *desk) edit(path, text string) {
	version := 0
	if records.Exists(d.pages[path]) {
		version = d.pages[path].Version
	}
	d.do(records.Request{Method: records.Put, ID: path, Text: (*records.LongText)(&text), Version: version})
}

func (d *desk) plan(below, to string, o documents.Options) []documents.Change {
	d.t.Helper()
	var listed []records.Path
	catalog := records.NewCatalog()
	for _, r := range d.pages {
		catalog.Put(r, uint64(len(r.ID)))
	}
	for _, p := range catalog.ListPaths(records.Request{Prefix: to, Limit: new(1 << 20)}).Paths {
		listed = append(listed, *p)
	}
	folder, err := documents.Open(filepath.Join(d.dir, below), to)
	d.must(err)
	defer folder.Close()
	stored := documents.NewStored(to, listed)
	d.must(folder.Read(d.t.Context(), stored, func() {}))
	d.read = folder.Documents
	return documents.Plan(folder.Documents, stored, o)
}

// carryOut returns all but the unchanged entries.
func (d *desk) carryOut(to string, changes []documents.Change) string {
	var did []string
	for _, c := range changes {
		switch c.Action {
		case documents.Unchanged:
			continue
		case documents.Deleted:
			d.do(records.Request{Method: records.Delete, ID: c.Path, Version: c.Version, Synced: true})
		case documents.Created, documents.Updated:
			origin := records.Origin{To: to, Document: c.Document, Stamp: c.Stamp}
			d.do(records.Request{Method: records.Put, ID: c.Path, Version: c.Version, Text: (*records.LongText)(&c.Text), Synced: true, Origin: origin})
		default:
		}
		did = append(did, fmt.Sprint(c.Action, " ", strings.TrimPrefix(cmp.Or(c.Path, c.Document), "help/")))
	}
	return strings.Join(did, ", ")
}

func (d *desk) sync(o documents.Options, want string) {
	d.t.Helper()
	if got := d.carryOut("help/", d.plan("", "help/", o)); got != want {
		d.t.Errorf("the sync did %q, want %q", got, want)
	}
}

func (d *desk) texts() map[string]string {
	texts := map[string]string{}
	for path, r := range d.pages {
		if records.Exists(r) {
			texts[path] = r.Text
		}
	}
	return texts
}

var (
	gently  = documents.Options{}
	forced  = documents.Options{Force: true}
	pruning = documents.Options{Delete: true}
)

// sections returns a document that is split at these headings, if there are at least two.
func sections(titles ...string) (text string) {
	for _, title := range titles {
		text += "## " + title + "\n\n" + strings.Repeat("About "+title+". ", 5000/(8+len(title))) + "\n\n"
	}
	return text
}

func TestPagesFollowAFolder(t *testing.T) {
	d := newDesk(t, "Rückgabe und Umtausch.md", "30 Tage", "de/terms.md", sections("A", "B", "C"), "logo.png", "x", ".git/a.md", "x", "~$a.md", "x")
	d.edit("help/own.md", "by hand")
	d.sync(gently, "created Ruckgabe-und-Umtausch.md, created de/terms.md/a, created de/terms.md/b, created de/terms.md/c")
	d.must(os.Remove(filepath.Join(d.dir, "logo.png")))
	d.write("de/terms.md", sections("New", "A", "C"))
	d.sync(gently, "created de/terms.md/new, deleted de/terms.md/b")
	d.sync(gently, "")
	if !d.read[0].Current || !d.read[1].Current {
		t.Errorf("unchanged documents were converted again: %+v", d.read)
	}
	d.do(records.Request{Method: records.Delete, ID: "help/de/terms.md/a"})
	d.sync(gently, "created de/terms.md/a")
	d.must(os.Remove(filepath.Join(d.dir, "Rückgabe und Umtausch.md")))
	d.sync(forced, "skipped Ruckgabe-und-Umtausch.md")
	d.sync(pruning, "deleted Ruckgabe-und-Umtausch.md")
	d.write("de/terms.md", "\x00binary")
	d.sync(pruning, "failed de/terms.md")
	d.write("de/terms.md", "\n")
	d.sync(gently, "skipped de/terms.md, deleted de/terms.md/a, deleted de/terms.md/c, deleted de/terms.md/new")
	if got := fmt.Sprint(d.texts()); got != "map[help/own.md:by hand]" {
		t.Errorf("the estate has %s", got)
	}
}

func TestPagesOfAnEarlierConverterAreConvertedAgain(t *testing.T) {
	const source = "<p>5<sup>1</sup>"

	d := newDesk(t, "a.html", source)
	stamp := events.DigestAll("1", events.Digest(source), "help/a.html", events.Digest("51\n"))
	d.carryOut("help/", []documents.Change{{Action: documents.Created, Path: "help/a.html", Document: "a.html", Text: "51\n", Stamp: stamp}})

	d.sync(gently, "updated a.html")
	d.sync(gently, "")
}

func TestAFileThatIsHiddenByAnEllipsisIsReported(t *testing.T) {
	d := newDesk(t, "...by-card.md", "a", ".notes.md", "b", "..data/c.md", "c")
	d.sync(gently, "skipped ...by-card.md")
}

func TestASyncKeepsWhatPeopleWrote(t *testing.T) {
	d := newDesk(t, "a.md", "A", "b.md", "B", "c.md", "C", "d.md", "D")
	d.edit("help/c.md", "by hand")
	d.edit("help/d.md", "D")
	d.sync(gently, "created a.md, created b.md, skipped c.md, updated d.md")
	d.edit("help/a.md", "A, corrected")
	d.edit("help/b.md", "B, corrected")
	d.edit("help/d.md", "D, corrected")
	d.write("b.md", "B, corrected")
	d.must(os.Remove(filepath.Join(d.dir, "d.md")))
	d.sync(pruning, "skipped a.md, updated b.md, skipped c.md, skipped d.md")
	d.sync(documents.Options{Force: true, Delete: true}, "updated a.md, updated c.md, deleted d.md")
}

func TestSectionsStayWhileTheirReplacementIsSkipped(t *testing.T) {
	d := newDesk(t, "a.md", "Introduction\n\n"+sections("A", "B"))
	d.sync(gently, "created a.md, created a.md/a, created a.md/b")
	d.edit("help/a.md", "A better introduction")
	d.write("a.md", "Introduction\n\n## A\n\nShort now.\n")
	d.sync(gently, "skipped a.md, skipped a.md/a, skipped a.md/b")
	d.sync(forced, "updated a.md, deleted a.md/a, deleted a.md/b")
}

func TestAnEditThatRenamesASectionIsNotKeptTwice(t *testing.T) {
	d := newDesk(t, "a.md", sections("A", "B"))
	d.sync(gently, "created a.md/a, created a.md/b")
	d.edit("help/a.md/b", strings.Replace(d.texts()["help/a.md/b"], "## B", "## C", 1))
	d.write("a.md", strings.Replace(sections("A", "B"), "## B", "## C", 1))
	d.sync(gently, "created a.md/c, deleted a.md/b")
}

func TestSyncsToNestedPrefixesLeaveEachOtherAlone(t *testing.T) {
	d := newDesk(t, "de/a.md", "A")
	d.carryOut("help/de/", d.plan("de", "help/de/", gently))
	d.sync(gently, "")
	d.must(os.Remove(filepath.Join(d.dir, "de/a.md")))
	d.sync(pruning, "")
	d.write("de/a.md", "A")
	d.sync(forced, "updated de/a.md")
}

// However often syncs were cut short, one whole sync leaves what a first one would have, and the next does nothing.
func TestASyncConverges(t *testing.T) {
	d, fresh := newDesk(t), newDesk(t)
	fresh.dir = d.dir
	all := documents.Options{Force: true, Delete: true}
	rapid.Check(t, func(r *rapid.T) {
		clear(d.pages)
		clear(fresh.pages)
		for range rapid.IntRange(1, 5).Draw(r, "rounds") {
			for _, name := range []string{"a.md", "b.txt"} {
				titles := rapid.SliceOfN(rapid.SampledFrom([]string{"A", "B", "C", "A part 2"}), 0, 4).Draw(r, name)
				d.write(name, sections(titles...))
				if len(titles) == 0 {
					os.Remove(filepath.Join(d.dir, name))
				}
			}
			changes := d.plan("", "help/", documents.Options{Delete: rapid.Bool().Draw(r, "delete")})
			d.carryOut("help/", slices.DeleteFunc(changes, func(documents.Change) bool { return rapid.Bool().Draw(r, "lost") }))
			if paths := slices.Sorted(maps.Keys(d.texts())); len(paths) > 0 && rapid.Bool().Draw(r, "edits") {
				d.edit(rapid.SampledFrom(paths).Draw(r, "edited"), "corrected")
			}
		}
		d.carryOut("help/", d.plan("", "help/", all))
		fresh.carryOut("help/", fresh.plan("", "help/", all))
		if again := d.carryOut("help/", d.plan("", "help/", all)); again != "" || !maps.Equal(d.texts(), fresh.texts()) {
			r.Fatalf("the pages are %v, and another sync did %q", slices.Sorted(maps.Keys(d.texts())), again)
		}
	})
}

func TestFoldersAreRefused(t *testing.T) {
	for want, files := range map[string][]string{
		`"a b.md" and "a-b.md" would both become help/a-b.md`: {"a b.md", "", "a-b.md", ""},
		"would both become help/Ruck.md":                      {"Rück.md", "", "Ruck.md", ""},
		"would both become help/a-b.md;":                      {"a b.md", "", "a-b.md/c.md", ""},
		"folders deep":                                        {strings.Repeat("a/", 20) + "a.md", ""},
	} {
		if _, err := documents.Open(newDesk(t, files...).dir, "help/"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", files, err, want)
		}
	}
}

func TestOnlyFilesOfTheFolderAreRead(t *testing.T) {
	d, outside := newDesk(t, "a.md", "A", "large.md", "", "long.md", strings.Repeat("word ", 1<<20)), newDesk(t, "secret.md", "S")
	d.must(os.Symlink("a.md", filepath.Join(d.dir, "inner.md")))
	d.must(os.Symlink(filepath.Join(outside.dir, "secret.md"), filepath.Join(d.dir, "outer.md")))
	d.must(syscall.Mkfifo(filepath.Join(d.dir, "pipe.md"), 0o600))
	d.must(os.Truncate(filepath.Join(d.dir, "large.md"), 1<<30))
	d.sync(gently, "created a.md, created inner.md, failed large.md, failed long.md, failed outer.md, failed pipe.md")
	if !strings.Contains(d.read[2].Err.Error(), "larger than 32 MiB") {
		t.Errorf("a large file: %v", d.read[2].Err)
	}
}
