package textsearch_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// One memory holds all languages. Each question inflects, joins or spells the words differently.
func TestLanguages(t *testing.T) {
	cases := [][2]string{
		{"Die Versicherungen der Fahrzeuge verwaltet Jonas.", "Wer kennt unsere Fahrzeugversicherung?"},
		{"Fährpläne hängen am Steg.", "Wo finde ich den Fährplan?"},
		{"L'entrepôt ferme à midi.", "Quels horaires ont les entrepots ?"},
		{"Las devoluciones se aprueban los martes.", "¿Quién aprueba una devolución?"},
		{"Zamówienia hurtowe obsługuje Ewa.", "Kto zajmie się zamowieniem hurtowym?"},
		{"Biletlerimiz gişede satılır.", "Bileti nereden alırım?"},
		{"Laskut lähetetään perjantaisin.", "Milloin saan laskun?"},
		{"Билеты на паромы продаёт касса.", "Где купить билет для парома?"},
		{"Τα εισιτήρια κοστίζουν δέκα ευρώ.", "ΠΟΣΟ ΚΟΣΤΙΖΕΙ ΕΝΑ ΕΙΣΙΤΗΡΙΟ;"},
		{"السيارات تقف خلف المكتب", "أين أجد سيارة؟"},
		{"टिकटों की बिक्री सुबह होती है।", "टिकट कब मिलेगा?"},
		{"渡轮每天早上八点出发。", "请问渡轮几点开？"},
		{"フェリーターミナルは日曜日に閉まる。", "ﾌｪﾘｰのことを教えてください"},
		{"주차장은 건물 뒤에 있습니다.", "주차장이 어디인가요?"},
		{"เรือข้ามฟากออกตอนเช้า", "มีเรือข้ามฟากไหม"},
		{"Booking 40417 is cancelled.", "４０４１７"},
		{"The cafe\u0301 opens early.", "Café"},
		{"Maintenance falls to Rui.", "maintenence"},
		{"Will looks after IT.", "Can Will come?"},
	}
	x := &textsearch.Index{}
	for _, c := range cases {
		x.Put(textsearch.Document{ID: c[0], Text: c[0]})
	}
	for _, c := range cases {
		if got := ids(x.Search(c[1], 1, nil)); got != c[0] {
			t.Errorf("%q finds %q, want %q", c[1], got, c[0])
		}
	}
	if got := ids(x.Search("40418", 1, nil)); got != "" {
		t.Errorf("a similar number finds %q", got)
	}
}

func TestWeakHitsAreMarked(t *testing.T) {
	x := index(textsearch.Document{ID: "crane", Text: "The crane lifts nine tons."}, textsearch.Document{ID: "tea", Text: "Tea is free."})
	for query, weak := range map[string]bool{
		"How many tons does the crane lift?":                                                    false,
		"Greetings from sunny Porto. My niece graduated. What can the crane lift? Regards, Rui": false,
		"Where do cranes, storks and herons nest?":                                              true,
	} {
		if hits := x.Search(query, 5, nil); len(hits) != 1 || hits[0].Weak != weak {
			t.Errorf("%q: got %+v, want one hit with Weak %v", query, hits, weak)
		}
	}
}

// Scores and marks must not tell one customer which words another has used.
func TestExcludedDocumentsHaveNoInfluence(t *testing.T) {
	documents, questions := readSet(t, "testdata/ferries.jsonl")
	random, kept := rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	all := index(documents...)
	some := index(slices.DeleteFunc(documents, func(d textsearch.Document) bool {
		kept[d.ID] = random.IntN(2) == 0
		return !kept[d.ID]
	})...)
	for _, q := range questions {
		if got, want := all.Search(q.Text, 5, func(id string) bool { return kept[id] }), some.Search(q.Text, 5, nil); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %v, want %v", q.Text, got, want)
		}
	}
}

func TestQuestionOutranksScatteredWords(t *testing.T) {
	x := index(textsearch.Document{ID: "answer", Text: "The crane lifts nine tons."}, textsearch.Document{ID: "chatter", Text: "w1 w2 w3 w4 w5"})
	var mail strings.Builder
	for i := range 300 {
		fmt.Fprintf(&mail, "Some news about w%d. ", i)
	}
	if got := ids(x.Search(mail.String()+"What can the crane lift?", 5, nil)); got != "answer chatter" {
		t.Errorf("got %q", got)
	}
}
