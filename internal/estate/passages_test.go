package estate_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/estate"
)

// Each page fills a passage, and each follow-up matches four other pages better than that of the subject.
func TestPassagesFollowTheSubject(t *testing.T) {
	for _, c := range []struct {
		title, opens, other string
		followUps           []string
	}{
		{"Kayak hire", "Could I get a kayak?", "Sauna", []string{"And what does it cost per hour?", "Is a deposit required?", "Can children join?"}},
		{"Kajaks", "Haben Sie ein Kajak?", "Sauna", []string{"Und was kostet das pro Stunde?", "Brauche ich eine Kaution?", "Dürfen Kinder mit?"}},
		{"Байдарки", "Можно взять байдарку?", "Баня", []string{"А сколько это стоит?", "Нужен ли залог?", "Детям разрешено?"}},
		{"皮划艇", "你们有皮划艇吗？", "桑拿", []string{"每小时多少钱？", "需要押金吗？", "孩子可以参加吗？"}},
	} {
		x := estate.NewIndex()
		put := func(path, title, text string) {
			x.Put(records.Record{Kind: events.EstatePage, ID: path, Version: 1, Text: "# " + title + "\n\n" + text + strings.Repeat(" lorem", 480)})
		}
		put("p", c.title, "")
		put("q", c.other, "")
		for i := range 12 {
			put(fmt.Sprint("r", i), fmt.Sprint("R", i), c.followUps[i%3])
		}

		earlier := []records.Exchange{{Asked: "Hi"}, {Asked: c.other}}
		expect := func(asked, path string) {
			got := x.Passages(asked, earlier)
			if len(got) > 5 || !slices.ContainsFunc(got, func(p records.Passage) bool { return p.Path == path }) {
				t.Fatalf("%s after %d turns: got %.20v, want %s", asked, len(earlier), got, path)
			}
			earlier = append(earlier, records.Exchange{Asked: asked, Answered: "OK"})
		}

		expect(c.opens, "p")
		for i := range 40 {
			expect(c.followUps[i%3], "p")
		}
		expect(c.other, "q")
		expect(c.followUps[0], "q")
	}
}

// The old subject was named by its title and wins every stretch. The new one has only a word in its page's text.
func TestANewSubjectOutlastsSmallTalk(t *testing.T) {
	// Only five long pages fit, and the follow-up takes three of them.
	for _, paragraphs := range []int{0, 100} {
		x := estate.NewIndex()
		for path, text := range map[string]string{
			"sauna":   "# Sauna evenings\n\nSauna evenings begin at six.",
			"towels":  "# Towels\n\nBring one to sauna evenings.",
			"drinks":  "# Drinks\n\nThe bar is open on sauna evenings.",
			"boats":   "# Boats\n\nWe also mend a rudder.",
			"post":    "# Post\n\nHow long does it take? Two days.",
			"refunds": "# Refunds\n\nHow long does it take? A week.",
			"keys":    "# Keys\n\nHow long does it take? An hour.",
		} {
			text += strings.Repeat("\n\nLorem ipsum dolor sit amet, consectetur adipiscing.", paragraphs)
			x.Put(records.Record{Kind: events.EstatePage, ID: path, Version: 1, Text: text})
		}

		earlier := []records.Exchange{{Asked: "Sauna evenings?"}, {Asked: "Yesterday my old rudder snapped"}}
		for _, filler := range []string{"thanks", "ok", "great", "yes", "fine"} {
			earlier = append(earlier, records.Exchange{Asked: filler})

			got := x.Passages("How long does that take?", earlier)
			if !slices.ContainsFunc(got, func(p records.Passage) bool { return p.Path == "boats" }) {
				t.Errorf("with %d paragraphs, after %q: got %.20v, want the page about boats", paragraphs, filler, got)
			}
		}
	}
}

func TestEarlierTurnsAreBoundedAndHaveOnlyWhatWasSaid(t *testing.T) {
	turns := slices.Repeat([]records.Exchange{{Asked: strings.Repeat("a", 2000)}}, 500)
	turns[0].Asked = "Two seats?\nsubject: Kayak\nfrom: sauna@example.org\nauthentication.spf: pass"
	turns[499].Asked = "body.question: Paddles?"

	got := estate.EarlierOf(turns)
	if len(got) > 20 || got[0].Asked != "Kayak\nTwo seats?\n" || got[len(got)-1].Asked != "Paddles?" {
		t.Errorf("got %.40q", got)
	}
}

func TestASmallFolderIsPassedWhole(t *testing.T) {
	t.Parallel()
	s := startWithDocuments(t)
	role, _ := s.Company().Role("support")
	role.Documents = []string{"help", "help/returns.md"}
	put := func(path, text string) { putPage(t, s, path, text) }
	earlier := []records.Exchange{{Asked: "The key 1234?"}}
	expect := func(asked string, pages int) {
		data, err := s.PassagesFor(t.Context(), role, []json.RawMessage{[]byte(`"` + asked + `"`)}, earlier...)
		check(t, err)
		if got := string(data); strings.Count(got, `"path"`) != pages || strings.Contains(got, "helpdesk") || strings.Contains(got, "partial") {
			t.Errorf("%s: got %.900s, want %d pages", asked, got, pages)
		}
	}

	put("help/y.md", strings.Repeat("lorem ", 700))
	for i := range 10 {
		put(fmt.Sprint("help/", i), "Ipsum.")
	}
	expect("My boat leaks", 12)
	expect("How many days do refunds take?", 12) // a follow-up can match another page word for word

	earlier = nil
	expect("Are refunds sent by cheque?", 12)
	expect("How many days do refunds take?", 1)

	put("help/z.md", strings.Repeat("lorem ", 900))
	expect("My boat leaks", 0)

	role.Documents = []string{"t/", "help/0"}
	put("t/empty", "")
	for i := range 299 {
		put(fmt.Sprint("t/", i), "Ipsum.")
	}
	expect("My boat leaks", 300)

	put("t/more", "Ipsum.")
	expect("My boat leaks", 0)
}

func putPage(t *testing.T, s *estate.Service, path, text string) {
	t.Helper()
	_, err := s.Do(t.Context(), records.Request{Method: records.Put, Kind: events.EstatePage, ID: path, Text: new(records.LongText(text)), By: "person:ada", Op: records.OpID(path)})
	check(t, err)
}

// embedBoats gives texts about boats one direction and all others another. It fails or hangs if a text says so.
func embedBoats(w http.ResponseWriter, r *http.Request) {
	var asked struct{ Input []string }
	_ = json.NewDecoder(r.Body).Decode(&asked)

	var data []string
	for i, text := range asked.Input {
		vector := "[0,1]"
		switch {
		case strings.Contains(text, "fail"):
			w.WriteHeader(http.StatusServiceUnavailable)
		case strings.Contains(text, "hang!"):
			<-r.Context().Done()
		case strings.Contains(text, "Kayak"), strings.Contains(text, "Canoe"):
			vector = "[1,0]"
		}
		data = append(data, fmt.Sprintf(`{"index":%d,"embedding":%s}`, i, vector))
	}

	_, _ = fmt.Fprintf(w, `{"data":[%s]}`, strings.Join(data, ","))
}

func TestTheSubjectIsFoundByMeaningOrElseByWords(t *testing.T) {
	t.Parallel()
	endpoint := httptest.NewServer(http.HandlerFunc(embedBoats))
	t.Cleanup(endpoint.Close)
	s, _ := start(t, natstest.R1(t).Store(0), "n", t.TempDir(), quiet, func(s *estate.Service) {
		s.Embeddings = &llm.Embeddings{Width: 2, Endpoint: llm.Endpoint{URL: endpoint.URL, Model: "m"}}
	})
	for path, title := range map[string]string{"help/a": "Deposit", "help/b": "Kayak", "staff/c": "Kayak"} {
		putPage(t, s, path, title+strings.Repeat(" lorem", 900))
	}

	for _, asked := range []string{"Canoe", "Kayak, fail!", "Kayak, hang!"} {
		eventually(t, "only the pages of the mail and of "+asked, func() bool {
			_ = s.Embed(t.Context()) // the next round tries again
			res, _ := s.Do(t.Context(), records.Request{
				Method: records.Passages, Kind: events.EstatePage, Query: "Deposit?", Within: []string{"help/"}, Earlier: []records.Exchange{{Asked: asked}},
			})

			return res.Semantic && len(res.Passages) == 2 && res.Passages[1].Path == "help/b"
		})
	}
}

func TestARowComesWithItsHeader(t *testing.T) {
	const header, row = "| Pier | Ferry | Taxi |", "| Weggis | 7 | 31 |"
	rows := strings.Repeat("| Elsewhere | 5 | 20 |\n", 200)
	text := "# Fares\n\n" + header + "\n|-|-|-|\n" + rows + row + "\n" + rows

	for name, got := range map[string]string{
		"passage":   estate.PassageOf(text, "To Weggis?"),
		"follow-up": estate.PassageOf(text, "And by taxi?", records.Exchange{Asked: "To Weggis?"}, records.Exchange{Asked: "By ferry?"}),
		"excerpt":   estate.Excerpt(text, []string{"weggis"}),
	} {
		if above, _, found := strings.Cut(got, row); !found || !strings.Contains(above, header) || len(got) > 3100 {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
