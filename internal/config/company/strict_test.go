package company_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const strictRole = "runner: {sandbox: {}}, confine: strict, sandbox: {command: [a], "

func oneRoleWith(keys string) []byte {
	return []byte("company: {name: A}\nroles: [{handle: dev, " + keys + "}]")
}

func TestStrictIsStoredWithTheSandbox(t *testing.T) {
	c, err := company.Parse("", oneRoleWith(strictRole+`read: [~/.nvm/, $HOME/go, "${HOME}/a b", /opt//x/.]}`))
	if err != nil {
		t.Fatal(err)
	}

	stored, _ := json.Marshal(c.Roles[0].Sandbox)
	if want := `"confine":true,"strict":true,"read":["~/.nvm","~/go","~/a b","/opt/x"]`; !strings.Contains(string(stored), want) {
		t.Errorf("got %s, want %s", stored, want)
	}
}

func TestKeysOfStrictSandboxes(t *testing.T) {
	for keys, want := range map[string]string{
		strictRole + "read: ~/.nvm}":       "<nil>",
		strictRole + "read: []}":           "<nil>",
		strictRole + "read: [~/]}":         "would show all",
		strictRole + `read: ["~"]}`:        "would show all",
		strictRole + "read: [$HOME]}":      "would show all",
		strictRole + "read: [/]}":          "would show all",
		strictRole + "read: [~]}":          "read[0]",
		strictRole + "read: [tools]}":      "not the whole path",
		strictRole + "read: [.]}":          "not the whole path",
		strictRole + "read: [~ada/tools]}": "not the whole path",
		strictRole + "read: [~/../ada]}":   "not the whole path",
		strictRole + "provider: [p]}":      "only with a local sandbox",

		"runner: {sandbox: {}}, confine: strict":                                     "beside runner",
		"runner: {exec: [a]}, confine: strict, sandbox: {command: [a]}":              "remove confine",
		"runner: {sandbox: {}}, confine: bwrap, sandbox: {command: [a], read: [/a]}": "<nil>",
		"runner: {sandbox: {}}, sandbox: {command: [a], read: [/a]}":                 "<nil>",
		"runner: {exec: [a]}, sandbox: {command: [a], read: [/a], provider: [p]}":    "read: works only in a local sandbox",
	} {
		_, err := company.Parse("company.yaml", oneRoleWith(keys))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", keys, err, want)
		}
	}
}

func TestWarningsOfStrict(t *testing.T) {
	const repository = `runner: {sandbox: {}}, network: none, sandbox: {command: [a]}, repository: {url: "https://github.com/a/b", token: t, label: l}`
	for keys, want := range map[string]string{
		repository:                         "",
		repository + ", confine: bwrap":    "",
		repository + ", confine: strict":   "",
		strictRole + `read: ["~/.nvm/*"]}`: "are not replaced",
		strictRole + "read: [~/.nvm]}":     "",
	} {
		got := company.Warnings("company.yaml", oneRoleWith(keys))
		if len(got) != min(1, len(want)) || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got %v, want %q", keys, got, want)
		}
	}
}
