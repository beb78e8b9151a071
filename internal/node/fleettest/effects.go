package fleettest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// EffectScript is a runner whose work is outside the fleet: it appends the turn,
// as it was given it, to a file in one write. Slow mail keeps it for a while between
// that and its answer, where a node is to be killed.
const EffectScript = `read -r turn || exit 1 # the node died before it had said what to do
printf '%s\n' "$turn" >>"$1"
case $turn in *'"slow":true'*) sleep 0.3 ;; esac
echo '{"type":"done"}'
`

// Effect is a turn that was worked on, as it was given to the program.
type Effect struct {
	Seat    string `json:"seat"`
	AgentID string `json:"agent_id"`
	Epoch   uint64 `json:"epoch"`
	WorkKey string `json:"work_key"`
	Attempt int    `json:"attempt"`
	Events  []struct {
		ID string `json:"id"`
	} `json:"events"`
}

// Effects is where companies whose work is an effect have their program, and the file
// of what it did.
type Effects struct {
	t   *testing.T
	dir string
}

// NewEffects makes the folder for companies whose seats run that script, EffectScript or
// one like it.
func NewEffects(t *testing.T, script string) Effects {
	t.Helper()
	w := Effects{t, t.TempDir()}
	w.Write("work.sh", script)
	w.Write("effects", "")
	return w
}

// Write puts another file there.
func (w Effects) Write(name, content string) (path string) {
	w.t.Helper()
	path = filepath.Join(w.dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		w.t.Fatal(err)
	}
	return path
}

// Path is the file that the program writes its effects to.
func (w Effects) Path() string { return filepath.Join(w.dir, "effects") }

// Company is the document of a company of n such seats.
func (w Effects) Company(n int) (path string) {
	w.t.Helper()
	var doc strings.Builder
	doc.WriteString("company: {name: Acme}\nroles:\n")
	for i := range n {
		fmt.Fprintf(&doc, "  - {handle: %s, title: Clerk, runner: {exec: [/bin/sh, %q, %q]}}\n", SeatName(i), filepath.Join(w.dir, "work.sh"), w.Path())
	}
	return w.Write(fmt.Sprintf("company-%d.yaml", n), doc.String())
}

// Done reads what was done, by event id.
func (w Effects) Done() map[string][]Effect {
	w.t.Helper()
	all := map[string][]Effect{}
	for _, e := range w.InOrder() {
		for _, ev := range e.Events {
			all[ev.ID] = append(all[ev.ID], e)
		}
	}
	return all
}

// InOrder reads what was done, in the order in which it was.
func (w Effects) InOrder() (all []Effect) {
	w.t.Helper()
	text, err := os.ReadFile(w.Path())
	if err != nil {
		w.t.Fatal(err)
	}

	// A read can see the first part of a write that is under way, such as one that crosses a page of the file.
	text = text[:bytes.LastIndexByte(text, '\n')+1]

	for in := bufio.NewScanner(bytes.NewReader(text)); in.Scan(); {
		var e Effect
		if err := json.Unmarshal(in.Bytes(), &e); err != nil {
			w.t.Errorf("an effect that is none: %v: %s", err, in.Text())
			continue
		}
		all = append(all, e)
	}
	return all
}
