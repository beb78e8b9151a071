package gitmirror_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
)

func TestOnlyKnownSubmodulesArePushed(t *testing.T) {
	const helpers = `link() { mkdir -p "$1"; git update-index --add --replace --cacheinfo "160000,$(echo "$2" | git hash-object --stdin),$1"; git commit -qm link; }
		drop() { git rm -q --cached "$1"; git commit -qm drop; }
		many() { b=$(echo | git hash-object -w --stdin); seq -f "100644 $b 0	many/%0200.0f" 6000 | git update-index --index-info; }
	`
	for name, c := range map[string]struct{ before, script, declined string }{
		"a new one":               {"", "link app/inner 1", "`app/inner` as a submodule"},
		"in a file's place":       {"put a 1", "rm a; link a 1", "`a`"},
		"beside a known one":      {"link lib 1", "link lib2 1", "`lib2`"},
		"after a long list":       {"", "many; link z 1", "`z`"},
		"with a name that acts":   {"", "link 'a`\n@eve' 1", "`a??@eve`"},
		"a long list":             {"", "many; git commit -qm many", ""},
		"one that is gone again":  {"", "link app 1; drop app; put app/a 1", ""},
		"a move":                  {"link lib/x 1", "git mv lib vendor; git commit -qm move", ""},
		"another after a removal": {"link lib 1", "drop lib; link vendor 2", "`vendor`"},
		"a twin of a bumped one":  {"link a/lib 1", "link a/lib 2; link b/lib 2", "`b/lib`"},
		"a twin of main's":        {"", "on_main link lib 1; link other 1", "`other`"},
		"a bump":                  {"link lib 1", "link lib 2", ""},
		"one that main has":       {"", "on_main link lib 1; link lib 2", ""},
		"a merge of main":         {"", "on_main link lib 1; put a 1; git merge -q --no-edit main", ""},
		"one that main has had":   {"", "on_main link lib 1; put a 1; git merge -q --no-edit main; on_main drop lib", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.push.Start = r.sh(helpers + c.before + "\ngit push -q origin HEAD; git rev-parse HEAD")

			_, err := r.stage(helpers + c.script)
			declined, final := errors.AsType[*job.DeclinedError](err)
			if (err == nil) != (c.declined == "") || (err != nil && (!final || !strings.Contains(declined.Why, c.declined))) {
				t.Errorf("got %v, want %q", err, c.declined)
			}
		})
	}
}
