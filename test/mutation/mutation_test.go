package mutation_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	run  = flag.Bool("proof.run", false, "run what has to catch each fault; without, only whether the faults still fit the source")
	only = flag.String("proof.only", "", "look only at the faults whose names match this regular expression")
)

// patience bounds the tests of one run. The build gets as long again.
const patience = 8 * time.Minute

// fault is source that is wrong on purpose, and what has to notice.
type fault struct {
	why    string
	pkg    string   // whose tests catch it; several with commas
	tests  string   // which of them, a pattern
	flags  []string // of that run
	blocks []block
}

// block replaces text that stands in its file exactly once.
type block struct{ file, old, new string }

func parse(text string) (f fault, err error) {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		word, rest, _ := strings.Cut(lines[i], " ")
		switch word {
		case "#":
			f.why += rest + " "
		case "caught":
			words := strings.Fields(rest)
			if len(words) < 2 {
				return f, fmt.Errorf("line %d: caught PACKAGE TESTS FLAG…", i+1)
			}
			f.pkg, f.tests, f.flags = words[0], words[1], words[2:]
		case "file":
			b := block{file: rest}
			into := &b.old
			for i++; i < len(lines) && lines[i] != ">>>>>>>"; i++ {
				switch lines[i] {
				case "<<<<<<<":
				case "=======":
					into = &b.new
				default:
					*into += lines[i] + "\n"
				}
			}
			b.old, b.new = strings.TrimSuffix(b.old, "\n"), strings.TrimSuffix(b.new, "\n")
			f.blocks = append(f.blocks, b)
		default:
			return f, fmt.Errorf("line %d: no word %q", i+1, word)
		}
	}
	if f.why == "" || f.pkg == "" || len(f.blocks) == 0 {
		return f, fmt.Errorf("a fault says why, who catches it, and what it changes")
	}
	return f, nil
}

// overlay writes the wrong files into dir and returns the file that puts them in
// the place of the right ones.
func (f fault) overlay(root, dir string) (string, error) {
	files := map[string]string{}
	for _, b := range f.blocks {
		if files[b.file] == "" {
			text, err := os.ReadFile(filepath.Join(root, b.file))
			if err != nil {
				return "", err
			}
			files[b.file] = string(text)
		}
		if n := strings.Count(files[b.file], b.old); n != 1 {
			return "", fmt.Errorf("%s has this %d times, it has to stand there once; fit the fault to the source:\n%s", b.file, n, b.old)
		}
		files[b.file] = strings.Replace(files[b.file], b.old, b.new, 1)
	}
	replace := map[string]string{}
	for name, text := range files {
		wrong := filepath.Join(dir, strings.ReplaceAll(name, "/", "_"))
		if err := os.WriteFile(wrong, []byte(text), 0o600); err != nil {
			return "", err
		}
		replace[filepath.Join(root, name)] = wrong
	}
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, data, 0o600)
}

// because finds in a run's output what it failed for.
var because = regexp.MustCompile(`(?m)^\s+\w+_test\.go:\d+: .*`)

// crash finds a panic. It shows that the wrong source broke something, not that a test checks the rule.
var crash = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

// crashed reports whether the run crashed, other than through goroutines that a failed test left in its bubble.
func crashed(out string) bool {
	return slices.ContainsFunc(crash.FindAllString(out, -1), func(line string) bool {
		return !strings.Contains(line, "main bubble goroutine has exited") || !because.MatchString(out)
	})
}

// command names what has to catch the fault.
func (f fault) command() string {
	return strings.Join(append([]string{f.pkg, f.tests}, f.flags...), " ")
}

var failedSeed = regexp.MustCompile(`--- FAIL: TestSeeds/seed=(\d+)`)

// narrowed limits a range of seeds to the one that failed in out. Only that one has to be played without the fault.
func (f fault) narrowed(out string) fault {
	if m := failedSeed.FindStringSubmatch(out); m != nil {
		f.flags = []string{"-sim.seed=" + m[1], "-sim.seeds=1"}
	}
	return f
}

// quickBuild leaves out inlining and debug data. Each fault compiles most of the module again, which takes longer than its tests.
var quickBuild = []string{"-gcflags=./...=-l -dwarf=false", "-gcflags=./graph/...=-N -l -dwarf=false"}

// test runs f's command, over the source that the build flags say.
func (f fault) test(ctx context.Context, root string, build ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	args := slices.Concat([]string{"test", "-count=1", "-vet=off", "-failfast", "-timeout", patience.String(), "-run", f.tests}, quickBuild, build, strings.Split(f.pkg, ","), f.flags)
	if f.pkg == "./test/sim" {
		args = append(args, "-sim.minimise=false")
	}
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	cmd.WaitDelay = time.Second // a test binary that outlives go keeps the pipe open
	out, err := cmd.CombinedOutput()
	return string(out), cmp.Or(ctx.Err(), err)
}

// caught says by which line of its output a run over the wrong source has caught the fault. A run
// that did not fail by a test of its own has caught nothing: it did not build, found no test,
// panicked, or ran out of time.
func caught(out string, err error) (string, error) {
	switch {
	case err == nil:
		return "", fmt.Errorf("nobody noticed:\n%s", out)
	case strings.Contains(out, "[build failed]") || strings.Contains(out, "[setup failed]"):
		return "", fmt.Errorf("it does not build:\n%s", out)
	case errors.Is(err, context.DeadlineExceeded) || strings.Contains(out, "panic: test timed out") || strings.Contains(out, "*** Test killed"):
		return "", fmt.Errorf("the tests ran out of time, which proves nothing:\n%s", out)
	case crashed(out):
		return "", fmt.Errorf("the tests crashed, which proves nothing:\n%s", out)
	case !strings.Contains(out, "--- FAIL: "):
		return "", fmt.Errorf("no test failed, %w:\n%s", err, out)
	}
	return strings.TrimSpace(because.FindString(out)), nil
}

// TestCaught: only a test that fails catches a fault.
func TestCaught(t *testing.T) {
	const reported = "--- FAIL: TestX (0.00s)\n    x_test.go:7: two holders\n"
	const leak = "panic: deadlock: main bubble goroutine has exited but blocked goroutines remain"
	failed := errors.New("exit status 1")
	for out, c := range map[string]struct {
		err    error
		caught bool
	}{
		"ok  	tenure/seat	0.1s":                         {nil, false},
		reported + "FAIL":                               {failed, true},
		"panic: index out of range":                     {failed, false},
		reported + "panic: index out of range":          {failed, false},
		reported + "fatal error: concurrent map writes": {failed, false},
		reported + leak:                                 {failed, true},
		"--- FAIL: TestX (0.00s)\n" + leak:              {failed, false},
		"panic: test timed out after 10m0s":             {failed, false},
		"FAIL	tenure/seat [build failed]":               {failed, false},
		"signal: killed":                                {failed, false},
		reported + "panic: test timed out after 10m0s":  {failed, false},
		reported + "*** Test killed: ran too long":      {failed, false},
		reported: {context.DeadlineExceeded, false},
	} {
		if _, err := caught(out, c.err); (err == nil) != c.caught {
			t.Errorf("%q: %v", out, err)
		}
	}
}

// baselines runs each command once on the source without a fault, however many faults share it.
type baselines struct {
	root string
	runs sync.Map // by command, a func() error
}

func (b *baselines) check(ctx context.Context, f fault) error {
	once, _ := b.runs.LoadOrStore(f.command(), sync.OnceValue(func() error {
		if out, err := f.test(ctx, b.root); err != nil {
			return fmt.Errorf("%s: these tests fail without any fault, %w, so they catch none:\n%s", f.command(), err, out)
		}
		return nil
	}))
	return once.(func() error)()
}

// TestFaults proves that the proof can fail: each fault of this folder, put into
// the source, is noticed. Without -proof.run it only proves that the faults are
// still about the source and the tests as they are. -parallel says how many run at a time.
func TestFaults(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob("*.fault")
	if err != nil || len(files) < 15 {
		t.Fatalf("%d faults (%v), there are 15 at least", len(files), err)
	}
	pattern, err := regexp.Compile(*only)
	if err != nil {
		t.Fatalf("-proof.only: %v", err)
	}
	var names []string
	for _, file := range files {
		if name := strings.TrimSuffix(file, ".fault"); pattern.MatchString(name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		t.Fatalf("no fault matches %q; there are %s", *only, strings.Join(files, ", "))
	}

	var ended, proven atomic.Int64
	if *run {
		t.Cleanup(func() { t.Logf("%d of %d faults caught", proven.Load(), len(names)) })
	}
	without := baselines{root: root}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began, verdict := time.Now(), "NOT CAUGHT"
			if *run {
				defer func() {
					t.Logf("[%d/%d] %s, %v: %s", ended.Add(1), len(names), name, time.Since(began).Round(time.Second), verdict)
				}()
			}
			text, err := os.ReadFile(name + ".fault")
			if err != nil {
				t.Fatal(err)
			}
			f, err := parse(string(text))
			if err != nil {
				t.Fatalf("%s.fault: %v", name, err)
			}
			if err := f.findTests(os.DirFS(root)); err != nil {
				t.Fatalf("%s.fault: %v", name, err)
			}
			overlay, err := f.overlay(root, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			if !*run {
				return
			}
			out, err := f.test(t.Context(), root, "-overlay", overlay)
			how, err := caught(out, err)
			if err != nil {
				t.Fatalf("%s%s: %v", f.why, f.command(), err)
			}
			f = f.narrowed(out)
			if err := without.check(t.Context(), f); err != nil {
				t.Fatal(err)
			}
			proven.Add(1)
			verdict = fmt.Sprintf("caught by %s: %s", f.command(), how)
		})
	}
}
