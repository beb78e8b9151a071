package company_test

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestStrangersWhoCanWriteSharedRecordsAreWarnedOf(t *testing.T) {
	const (
		estate = "estate: {}\n"
		hook   = "hooks: {h: {to: a, verify: github, secret: s}}\n"
		model  = jsonStyle
		shares = model + "memory: {scope: seat}, budget: {turns: {day: 1}}"
	)
	for doc, want := range map[string]string{
		estate + seatWith(model+chat+"web: {}"):                             "without write_page and put_file",
		estate + seatWith(model+chat+mailbox+`password: p, allow: ["*"]}`):  "shared pages or files",
		estate + hook + seatWith(model+chat+"seat_tools: [put_file]"):       "without put_file,",
		hook + seatWith(shares):                                             "write skills",
		estate + seatWith(chatStyle+chat+"web: {}, seat_tools: [put_file]"): "without put_file,",

		estate + seatWith(model+chat+"web: {}, seat_tools: [read_page, skill]"):                "",
		estate + seatWith("runner: {echo: {}}, "+chat+"web: {}"):                               "",
		estate + hook + seatWith(chatStyle+"memory: {scope: seat}, budget: {turns: {day: 1}}"): "",
		estate + seatWith(shares):          "",
		seatWith(model + chat + "web: {}"): "",
		hook + seatWith(model+"memory: {scope: conversation}, budget: {turns: {day: 1}}"): "",
		hook + seatWith(model+"budget: {turns: {day: 1}}"):                                "",
		hook + seatWith(shares+", seat_tools: [recall]"):                                  "",
	} {
		checkWarning(t, doc, want)
	}
}

func TestExamplesKeepStrangersFromSharedRecords(t *testing.T) {
	examples := os.DirFS("../../../examples")
	files, _ := fs.Glob(examples, "*/company.yaml") // the pattern is valid
	if len(files) == 0 {
		t.Fatal("found no example")
	}
	for _, file := range files {
		doc, err := fs.ReadFile(examples, file)
		if got := company.Warnings(file, doc).Error(); err != nil || strings.Contains(got, "strangers") {
			t.Errorf("%s: %s, %v", file, got, err)
		}
	}
}

func TestASeatIsWarnedOfOnceHoweverOftenItIsNamed(t *testing.T) {
	doc := "estate: {}\nhooks: {h: {to: a, verify: github, secret: s}}\n" + seatWith("runner: {model: {prompt: p}}, "+chat+"web: {}")
	if got := company.Warnings("", named(doc)).Error(); strings.Count(got, "strangers can reach") != 1 {
		t.Errorf("got %s", got)
	}
}

func TestMemoryIsSharedOnlyIfTheFileSaysSo(t *testing.T) {
	for memory, want := range map[string]bool{"{scope: seat}": true, "{scope: sender}": false, "{}": false} {
		c := mustParse(t, string(named(seatWith("memory: "+memory))))
		if role, _ := c.Role("a"); (role.MemoryScope == events.ScopeSeat) != want {
			t.Errorf("%s: got %q", memory, role.MemoryScope)
		}
	}
}

func TestAColleagueThatStrangersReachIsWarnedOf(t *testing.T) {
	for keys, want := range map[string]bool{"title: Desk": true, "seat_tools: [add_task]": true, "seat_tools: [recall]": false, "approve: ['*']": false} {
		doc := named("estate: {}\nroles: [{handle: office, runner: {exec: [a]}}, {handle: desk, " + chatStyle + chat + "web: {}, " + keys + "}]")
		if _, err := company.Parse("", doc); err != nil {
			t.Fatal(err)
		}
		if got := company.Warnings("", doc).Error(); strings.Contains(got, "reach office through desk, and have it write shared pages") != want {
			t.Errorf("with %s: %s", keys, got)
		}
	}
}
