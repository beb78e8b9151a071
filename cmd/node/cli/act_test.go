package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestConfirm: a person at a terminal is asked, and only a yes goes on; with
// --yes, in a dry run, and where nobody sits there, nobody is asked.
func TestConfirm(t *testing.T) {
	const accepted = `{"data":{"done":{"__typename":"Accepted","position":"7","sagaId":null}}}`
	for name, tc := range map[string]struct {
		attended bool
		says     string
		flags    []string
		asked    bool
		done     bool
	}{
		"yes":             {true, "y\n", nil, true, true},
		"Yes, written":    {true, "Yes\n", nil, true, true},
		"no":              {true, "n\n", nil, true, false},
		"only return":     {true, "\n", nil, true, false},
		"end of input":    {true, "", nil, true, false},
		"--yes":           {true, "", []string{"--yes"}, false, true},
		"nobody is there": {false, "", nil, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			node := newRecordedNode(t)
			node.replies = []reply{{200, accepted, false}}
			c := program()
			c.terminal = func() bool { return tc.attended }
			var out, errs bytes.Buffer
			args := append([]string{"--addr", node.server.URL, "seat", "fence", "dev", "--reason", "stuck"}, tc.flags...)
			code := c.run(t.Context(), args, strings.NewReader(tc.says), &out, &errs)
			if asked := strings.Contains(errs.String(), "fence seat dev? [y/N] "); asked != tc.asked {
				t.Errorf("asked back: %v, want %v: %s", asked, tc.asked, errs.String())
			}
			if done := len(node.asked) == 1; done != tc.done || (code == exitcode.Fine) != tc.done {
				t.Errorf("done: %v with exit %d, want %v: %s", done, code, tc.done, errs.String())
			}
		})
	}
}

// TestApplySaysThatItRenames: who applies another company's file at a terminal is told
// that it renames the company before he is asked, and what he said yes to is applied
// over the revision that it was compared with, or not at all.
func TestApplySaysThatItRenames(t *testing.T) {
	const would = `{"data":{"applyCompany":{"revision":null,"before":7,"added":["t0"],"removed":["w0","w1"],"renamed":true,"problems":[]}}}`
	node := newRecordedNode(t)
	node.replies = []reply{
		{200, would, false}, {200, `{"data":{"company":{"name":"Production"}}}`, false},
		{200, strings.Replace(would, "null", "8", 1), false},
	}
	c := program()
	c.terminal = func() bool { return true }
	var out, errs bytes.Buffer
	file := companyFile(t, "staging.yaml", seatLine("t0", ""))
	code := c.run(t.Context(), []string{"--addr", node.server.URL, "company", "apply", file, "--reason", "a new name"}, strings.NewReader("y\n"), &out, &errs)
	const renamed = "company Production becomes Acme: every agent gets a new id"
	if before, _, asked := strings.Cut(errs.String(), "adds 1 seat and removes 2 seats? [y/N] "); !asked || !strings.Contains(before, renamed) {
		t.Errorf("it asks %s", errs.String())
	}
	if code != exitcode.Fine || !strings.Contains(out.String(), renamed) {
		t.Errorf("exit %d, %s", code, out.String())
	}
	if len(node.asked) != 3 || !strings.Contains(node.asked[2], `"dry":false`) || !strings.Contains(node.asked[2], `"expected":7`) {
		t.Errorf("it asked the node %q", node.asked)
	}
}
