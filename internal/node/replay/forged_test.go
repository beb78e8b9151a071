package replay_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"testing"
)

// chained gives lines chains that hold, as one who forges an export would.
func chained(lines []string) []byte {
	var out bytes.Buffer
	var sum [sha256.Size]byte
	for _, line := range lines {
		sum = sha256.Sum256(append(sum[:], line...))
		out.WriteString(line[:len(line)-1] + `,"chain":"` + hex.EncodeToString(sum[:]) + "\"}\n")
	}
	return out.Bytes()
}

// unchained returns the lines of an export without their chains.
func unchained(text []byte) (lines []string) {
	for line := range strings.Lines(string(text)) {
		bare, _, _ := strings.Cut(line, `,"chain":"`)
		lines = append(lines, bare+"}")
	}
	return lines
}

// TestUnreadRowsHideNoMemory proves that a row of a newer build, and one that is no event, are left out of what
// a seat remembers, and that the rest is shown.
func TestUnreadRowsHideNoMemory(t *testing.T) {
	lines := unchained(histories(t)["killed-node"])
	newer, foreign := len(lines)-2, len(lines)-1 // both are rows of lead
	lines[newer] = strings.Replace(lines[newer], `"schema-version":["1"]`, `"schema-version":["2"]`, 1)
	lines[foreign] = strings.Replace(lines[foreign], `"ce-type":["episode-recorded"],`, "", 1)
	url := serve(t, chained(lines))
	answer := ask(t, url, `{ memory(handle: "lead") { edges { node { id } } } memoryOverview { edges { node { handle } } } }`)
	if strings.Contains(answer, `"errors"`) || !strings.Contains(answer, "d9520e69c38731feb576e80590c7e9dc") || strings.Contains(answer, "808b22eaa89a52acf182a026a4e33d55") || !strings.Contains(answer, `"handle":"lead"`) {
		t.Errorf("got %s", answer)
	}
}

// TestForgedExportsAreRefused proves that an export is refused, and does not keep the command waiting,
// when its lines or its header are not as exports are, although its chain holds.
func TestForgedExportsAreRefused(t *testing.T) {
	whole := unchained(histories(t)["killed-node"])
	const fleet = 100 // lines of FLEET, behind the header
	if !strings.Contains(whole[fleet], `"stream":"FLEET"`) || strings.Contains(whole[fleet+1], `"stream":"FLEET"`) {
		t.Fatal("it has another number of lines")
	}
	header := func(from, to string) func([]string) {
		return func(l []string) { l[0] = strings.Replace(l[0], from, to, 1) }
	}
	for name, c := range map[string]struct {
		forge func(l []string)
		want  string
	}{
		"backwards":             {func(l []string) { slices.Reverse(l[1 : fleet+1]) }, "line 3 does not fit"},
		"two lines swapped":     {func(l []string) { l[20], l[21] = l[21], l[20] }, "line 22 does not fit"},
		"a line twice":          {func(l []string) { l[21] = l[20] }, "line 22 does not fit"},
		"streams mixed":         {func(l []string) { l[fleet], l[fleet+1] = l[fleet+1], l[fleet] }, "line 102 does not fit"},
		"created at no time":    {header(`"created_at":"20`, `"created_at":"xx`), "header does not fit the lines of FLEET"},
		"begins later":          {header(`"first":1,`, `"first":7,`), "header does not fit the lines of FLEET"},
		"ends later":            {header(`"last":100,`, `"last":1000,`), "header does not fit the lines of FLEET"},
		"a part of FLEET":       {header(`"count":100`, `"count":100,"after":60`), "FLEET only after position 60"},
		"claims many lines":     {header(`"count":100`, `"count":1000000000000`), "it is not whole"},
		"an event of no reader": {func(l []string) { l[20] = strings.Replace(l[20], `"ce-type":["`, `"ce-type":["x`, 1) }, "is not known to this build"},
	} {
		t.Run(name, func(t *testing.T) {
			lines := slices.Clone(whole)
			c.forge(lines)
			r, err := open(t, chained(lines))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
			if r != nil {
				_ = r.Close()
			}
		})
	}
}

// TestNothingIsKnownAfterTheEnd proves that a time after the history's end is refused: who held a seat then
// the export cannot tell.
func TestNothingIsKnownAfterTheEnd(t *testing.T) {
	url := serve(t, histories(t)["killed-node"])
	later := `{time: "2026-12-23T23:00:00Z"}`
	for _, query := range []string{
		`{ holderAt(handle: "writer", at: ` + later + `) { nodeId } }`,
		`{ fleet(at: ` + later + `) { heldCount } }`,
		`{ events(filter: {to: ` + later + `}) { totalCount } }`,
		`{ memory(handle: "writer", at: ` + later + `) { totalCount } }`,
	} {
		if answer := ask(t, url, query); !strings.Contains(answer, "the history ends at") {
			t.Errorf("%s: got %s", query, answer)
		}
	}
}
