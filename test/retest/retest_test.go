package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/audit"
)

// planted is a package whose test does what PLANT says in its first run, and passes in the second.
const planted = `package p

import (
	"flag"
	"os"
	"testing"
)

var own = flag.Bool("own", false, "")

func count(name string) int {
	runs, _ := os.ReadFile(name)
	os.WriteFile(name, append(runs, '.'), 0o600)
	return len(runs) + 1
}

func TestPlanted(t *testing.T) {
	plant := os.Getenv("PLANT")
	switch run := count("runs"); {
	case run > 1 && plant == "skip":
		t.Skip()
	case run > 1 && plant != "always" && *own:
	case plant == "panic":
		panic(plant)
	default:
		t.Run("sub", func(t *testing.T) { t.Errorf("%s in run %d", plant, run) })
	}
}

func TestPlantedNeighbour(t *testing.T) {
	count("neighbour")
	if os.Getenv("PLANT") == "exit" {
		os.Exit(1)
	}
}
`

func TestRunWithGo(t *testing.T) {
	for _, c := range []struct {
		plant, flag string
		local, pass bool
		logged      string
	}{
		{plant: "flake", pass: true, logged: "passed the second time"},
		{plant: "verbose", flag: "-v", pass: true, logged: "passed the second time"},
		{plant: "always", logged: "did NOT pass the second time"},
		{plant: "skip", logged: "did NOT pass the second time"},
		{plant: "local", local: true},
		{plant: "panic"},
		{plant: "exit"},
		{plant: "VIOLATION"},
	} {
		t.Run(c.plant, func(t *testing.T) {
			t.Chdir(t.TempDir())
			t.Setenv("PLANT", c.plant)
			os.WriteFile("go.mod", []byte("module p"), 0o600)
			os.WriteFile("p_test.go", []byte(planted), 0o600)

			log := filepath.Join(t.TempDir(), "log")
			if c.local {
				log = ""
			}

			// The output stays out of this test's log, where CI would take it for a finding.
			var out strings.Builder
			err := run(t.Context(), &out, log, strings.Fields(c.flag+" -vet=off -run Planted ./... -own"))
			if (err == nil) != c.pass {
				t.Errorf("got the error %v, want pass = %v", err, c.pass)
			}

			wantRuns := 1
			wantLog := ""
			if c.logged != "" {
				wantRuns = 2
				wantLog = fmt.Sprintf("p TestPlanted %s. Its first failure:\n    p_test.go:26: %s in run 1\n", c.logged, c.plant)
			}

			if runs, _ := os.ReadFile("runs"); len(runs) != wantRuns {
				t.Errorf("the test ran %d times, want %d", len(runs), wantRuns)
			}
			if runs, _ := os.ReadFile("neighbour"); len(runs) > 1 {
				t.Error("a test that had passed ran again")
			}
			if got, _ := os.ReadFile(log); string(got) != wantLog {
				t.Errorf("logged %q, want %q", got, wantLog)
			}
		})
	}
}

// failure is the output of a package in which TestA failed with text.
func failure(pkg, text string) string {
	return "--- FAIL: TestA (0.00s)\n    a_test.go:1: " + text + "\nFAIL\nFAIL\t" + pkg + "\t0.1s\n"
}

const crashed = "ThreadSanitizer: CHECK failed: tsan_rtl.cpp\nFAIL\tm/b\t0.1s\n"

var flake = failure("m/a", "too slow")

var plans = map[string]struct{ output, want string }{
	"two packages":            {flake + "ok  \tm/c\t1s\n" + failure("m/simple", "late") + "FAIL\n", "[m/a TestA m/simple TestA]"},
	"unfinished line":         {"partial--- FAIL: TestB (0.00s)\n" + flake, "[m/a TestB m/a TestA]"},
	"word in a passed one":    {"VIOLATION\nok  \tm/c\t1s\n" + flake, "[m/a TestA]"},
	"crash of the detector":   {flake + crashed, "[]"},
	"crash after a failure":   {"--- FAIL: TestB (0.00s)\n" + crashed, "[]"},
	"crash after a race":      {"WARNING: DATA RACE\n" + crashed, "[]"},
	"race":                    {flake + failure("m/b", "race detected during execution of test"), "[]"},
	"race in a node":          {failure("m/a", "log of n1:\n        WARNING: DATA RACE"), "[]"},
	"panic in a node":         {failure("m/a", "log of n1:\n        panic: nil map"), "[]"},
	"fatal error in a node":   {failure("m/a", "log of n1:\n        fatal error: concurrent map writes"), "[]"},
	"recovered panic":         {failure("m/a", "log of n1:\n        msg=api_panicked"), "[]"},
	"end of a stack":          {failure("m/a", "log of n1:\n        \tm/turn/worker.go:12 +0x1d"), "[]"},
	"tenure audit":            {failure("m/a", "the history is not legal; violations: 1"), "[]"},
	"simulator":               {flake + failure("m/sim", "two holders"), "[]"},
	"recorder":                {failure("m/sim/recorder", "two holders"), "[]"},
	"audit":                   {failure("m/audit", "two holders"), "[]"},
	"real processes":          {failure("m/test/chaos", "two holders"), "[]"},
	"build":                   {flake + "FAIL\tm/b [build failed]\n", "[]"},
	"failure after the tests": {flake + "PASS\nFAIL\tm/b\t0.1s\n", "[]"},
	"no package":              {"go: updates to go.mod needed\n", "[]"},
	"too many":                {strings.Repeat(flake, maxRepeats+1), "[]"},
}

func TestPlan(t *testing.T) {
	for name, c := range plans {
		if got, err := plan(parse(c.output), true); fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v (%v), want %s", name, got, err, c.want)
		}
	}
}

func TestReportOfTheAuditIsAFinding(t *testing.T) {
	for violations := range uint64(2) {
		var text strings.Builder
		report := audit.Report{ViolationCount: violations}
		report.WriteText(&text)

		for form, printed := range map[string]string{"text": text.String(), "struct": fmt.Sprintf("%+v", report)} {
			if _, err := plan(parse(failure("m/a", printed)), true); (err == nil) != report.OK() {
				t.Errorf("%d violations as a %s: got the error %v", violations, form, err)
			}
		}
	}
}

// No output turns a failure into a pass without a second run of each failed package.
func FuzzPlan(f *testing.F) {
	for _, c := range plans {
		f.Add(c.output)
	}

	f.Fuzz(func(t *testing.T, output string) {
		results := parse(output)

		repeats, err := plan(results, true)
		if err != nil {
			return
		}
		if len(repeats) == 0 {
			t.Error("neither a repeat nor an error")
		}

		for _, failed := range results {
			if !slices.ContainsFunc(repeats, func(r repeat) bool { return r.pkg == failed.pkg }) {
				t.Errorf("%s is not repeated", failed.pkg)
			}
		}
	})
}
