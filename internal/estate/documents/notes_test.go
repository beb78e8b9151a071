package documents_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/estate/documents"
)

// checkNotes wants exactly those notes, and no report.
func checkNotes(t *testing.T, name, source string, want ...documents.NoteKind) {
	t.Helper()

	if notes, missed, err := documents.NotesOf(name, source); err != nil || missed != "" || !slices.Equal(notes, want) {
		t.Errorf("%q: got %v, %q and %v, want %v", source, notes, missed, err, want)
	}
}

func TestPicturesWithoutADescriptionGetANote(t *testing.T) {
	for _, name := range []string{"a.html", "a.md"} {
		for _, picture := range []string{`<img src=a>`, `<img src=a alt="">`, `<IMG src=a alt=" " width="50%"/>`} {
			checkNotes(t, name, "Rates "+picture, documents.Pictures)
		}
		for _, attributes := range []string{`alt="9 EUR"`, `title=Bike`, `alt="" width=16`, `role=presentation`, `aria-hidden=true`} {
			checkNotes(t, name, "Rates <img src=a "+attributes+">")
		}
	}

	checkNotes(t, "a.md", "Rates ![](a.png)", documents.Pictures)
	checkNotes(t, "a.md", "![][a]", documents.Pictures)
	checkNotes(t, "a.md", "![Bike](a.png) ![](a.png \"Bike\") `![](a.png)`")
	checkNotes(t, "a.html", "<p>Watch<video src=lock.mp4></video>", documents.Pictures)
	checkNotes(t, "a.html", "<main>Hire</main><img src=a.png>", documents.Pictures)
}

func TestMarkupWithoutTextGetsANote(t *testing.T) {
	for _, source := range []string{
		"[a]({{site.baseurl}}/b)", `<a href="{{ '/b' | relative_url }}">a</a>`, "[a]: {% url b %}", `{{< page-ref page="a" >}}`, "{% icon fa-cog %}",
		`{% embed url="https://a.example" %}`, `<ThemedImage alt="a" src={b} />`, "<DocCardList />", "{{<toc>}}",
		`<table><tr><th>Bike<th data-hidden data-card-target></table>`,
	} {
		checkNotes(t, "a.mdx", source, documents.Markup)

		for _, loss := range []string{"{% include a.md %}", "{{ site.rate }}", "{{ site.link }}", "<Rates />", `{{< link-prices >}}`, "<ApiRef />", "<PhoneLink />"} {
			checkReading(t, "a.mdx", source+"\n\n"+loss, "*", loss)
		}
	}

	checkReading(t, "a.md", "Hire[^1]\n\n[^1]: {{ site.rate }} a day", "*", "site.rate")
	checkReading(t, "a.md", "<table><tr><th data-hidden data-card-cover><th data-hidden>Margin</table>", "*", "Margin")
}

func TestEachSyncRepeatsItsNotesAndSkipsOnlyLosses(t *testing.T) {
	d := newDesk(t, "a.md", "Rates ![](a.png)", "b.md", "![](b.png) {% include c.md %}", "a.PNG", "", "site.css", "", "faq.json", "", "_config.yml", "")

	for _, want := range []string{"created a.md, skipped b.md, created b.md, skipped faq.json", "skipped b.md, skipped faq.json"} {
		d.sync(gently, want)

		got := ""
		for _, n := range documents.Notes(d.read) {
			got += fmt.Sprint(n.Kind, n.Files)
		}
		if got != "media[a.PNG]pictures[a.md b.md]site-files[_config.yml site.css]" {
			t.Errorf("got the notes %s", got)
		}
	}
}

func TestADocumentThatIsOnlyAPictureIsReportedAndKeepsItsPages(t *testing.T) {
	checkReading(t, "a.html", "<title>Rates</title><img src=scan.png>", "*", "only pictures")
	checkReading(t, "a.md", "---\ntitle: Rates\n---\n## June\n![](a.png)\n<img src=b.png>", "*", "only pictures")

	d := newDesk(t, "a.html", "Rates")
	d.sync(gently, "created a.html")
	d.write("a.html", `<img src="data:,">`)
	d.sync(pruning, "skipped a.html")
}

func TestAStyleSheetOfTheFolderIsReportedIfItHides(t *testing.T) {
	for source, want := range map[string]string{
		"":                                   "",
		"p { color: #333 } /* caf\xe9 */":    "",
		"@media print { nav{display:none} }": "",
		"a::after { display: none }":         "",
		".internal p{display:none}":          `may hide text, which the agent reads all the same (".internal p")`,
		"\ufeff#a{opacity:0}#b{opacity:0}":   `("#a" and 1 more)`,
		"@media (width<9em){b{opacity:0}}":   `("b")`,
		".was{text-decoration:line-through}": `may strike out text (".was")`,
		strings.Repeat("a{", 20):             "too many styles",
		"\xff\xfe" + strings.Join(strings.Split("i{display:none}", ""), "\x00") + "\x00": `("i")`,
	} {
		d := newDesk(t, "a.html", `<link rel=stylesheet href=css/Site.CSS><p>Hire`, "css/Site.CSS", source)
		if want == "" {
			d.sync(gently, "created a.html")
			continue
		}

		for _, did := range []string{"created a.html, skipped css/Site.CSS", "skipped css/Site.CSS"} {
			d.sync(gently, did)
			if got := d.read[1].Skipped; !strings.Contains(got, want) {
				t.Errorf("%q: got %q, want %q", source, got, want)
			}
		}
	}
}

func TestAStyleSheetThatCannotBeReadIsReportedAndFailsNoSync(t *testing.T) {
	d := newDesk(t, "a.md", "Hire")
	d.must(os.Symlink(filepath.Join(newDesk(t, "b.css", ".secret{display:none}").dir, "b.css"), filepath.Join(d.dir, "b.css")))

	d.sync(gently, "created a.md, skipped b.css")
	if got := d.read[1].Skipped; !strings.Contains(got, "could not be checked") || strings.Contains(got, "secret") {
		t.Errorf("got %q", got)
	}
}
