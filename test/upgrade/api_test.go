package upgrade_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/events"
)

// tolerated matches the reports of apidiff that are no broken promise. The three packages exported nothing.
// What gqlgen generates for servers follows the schema, which has its own guard.
var tolerated = regexp.MustCompile(`^- (package ` + module + `(/proof|/robust)?: removed|\./graph/generated\.)`)

// internalFolders matches what stands before the name of an internal package.
var internalFolders = regexp.MustCompile(module + `/internal/(\w+/)*`)

// onlyMoved reports whether a report of apidiff says no more than that an internal package is in another folder.
// No program can have named that folder.
func onlyMoved(report string) bool {
	_, change, _ := strings.Cut(strings.TrimSpace(report), ": changed from ")
	before, after, changed := strings.Cut(internalFolders.ReplaceAllString(change, "internal/"), " to ")
	return changed && before == after
}

func apidiff() string { return filepath.Join(*builds, "apidiff") }

// exportedAPI returns the API of a copy of the module, in apidiff's format.
func exportedAPI(t *testing.T, dir string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "api")
	must(t, dir, apidiff(), "-m", "-w", file, module)
	return readFile(t, file)
}

func readFile(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// incompatible lists the changes between two results of exportedAPI that can break a program.
func incompatible(t *testing.T, before, after string) (changes []string) {
	t.Helper()
	s := site{t, t.TempDir()}
	s.write("before", before)
	s.write("after", after)

	for line := range strings.Lines(must(t, s.dir, apidiff(), "-m", "-incompatible", "before", "after")) {
		if !tolerated.MatchString(line) && !onlyMoved(line) {
			changes = append(changes, strings.TrimSpace(line))
		}
	}
	return changes
}

func TestGoAPI(t *testing.T) {
	needBuilds(t)
	t.Parallel()

	now := exportedAPI(t, root)
	question := "apidiff " + events.DigestAll(readFile(t, apidiff())) // another version may have another format

	for _, release := range promised {
		t.Run(string(release), func(t *testing.T) {
			before := release.answer(t, question, func() string { return exportedAPI(t, release.dir()) })
			for _, change := range incompatible(t, before, now) {
				t.Error(change)
			}
		})
	}
}

func TestGoAPIGuardCanFail(t *testing.T) {
	needBuilds(t)
	t.Parallel()

	apiOf := func(source string) string {
		s := site{t, t.TempDir()}
		s.write("go.mod", "module "+module)
		s.write("a.go", "package tenure;"+source)
		return exportedAPI(t, s.dir)
	}
	got := incompatible(t,
		apiOf(`func Old() {}; const C = 1; var A [1]int; type I interface{ M() }; type S struct{}; func F() {}`),
		apiOf(`func New() {}; const C = 2; var A [2]int; type I interface{ M(); N() }; type S struct{ X []int }; func F(int) {}`))
	if len(got) != 6 {
		t.Errorf("got %q, want 6 changes", got)
	}
}

func TestMovedInternalTypeIsNoBreak(t *testing.T) {
	const old, moved = module + "/internal/steps", module + "/internal/work/steps"
	for change, want := range map[string]bool{
		"changed from *" + old + ".Log to *" + moved + ".Log":                            true,
		"changed from func(" + old + ".Log) error to func(" + moved + ".Log) error":      true,
		"changed from func(" + old + ".Log) error to func(" + moved + ".Log, int) error": false,
		"changed from " + old + ".Log to " + moved + ".Step":                             false,
		"changed from " + module + "/steps.Log to " + moved + ".Log":                     false,
		"changed from " + module + "/a/steps.Log to " + module + "/b/steps.Log":          false,
		"removed": false,
	} {
		if got := onlyMoved("- ./internal/turn.Worker.Steps: " + change + "\n"); got != want {
			t.Errorf("%s: tolerated is %v, want %v", change, got, want)
		}
	}
}

// Package graph holds the schema against a copy, so that it needs no history. This checks the copy.
func TestSchemaCopy(t *testing.T) {
	eachRelease(t, func(t *testing.T, release build) {
		must(t, root, "cmp", "testdata/schema/"+string(release)+".graphql", release.dir()+"/schema.graphql")
	})
}

// schemaNames lists the types of a GraphQL schema, with their fields, arguments and values.
func schemaNames(t *testing.T, file string) (names []string) {
	t.Helper()
	schema, err := gqlparser.LoadSchema(&ast.Source{Name: file, Input: readFile(t, file)})
	if err != nil {
		t.Fatal(err)
	}

	for _, definition := range schema.Types {
		names = append(names, definition.Name)
		for _, value := range definition.EnumValues {
			names = append(names, definition.Name+"."+value.Name)
		}
		for _, field := range definition.Fields {
			names = append(names, definition.Name+"."+field.Name)
			for _, argument := range field.Arguments {
				names = append(names, definition.Name+"."+field.Name+"("+argument.Name+":)")
			}
		}
	}

	return names
}

// TestGoAPI misses a field that only a resolver answers. TestSchemaOnlyGrows in package graph also checks types and defaults.
func TestSchemaKeepsItsNames(t *testing.T) {
	eachRelease(t, func(t *testing.T, release build) {
		for _, gone := range missing(schemaNames(t, release.dir()+"/schema.graphql"), schemaNames(t, root+"/schema.graphql")) {
			t.Errorf("gone from the GraphQL schema: %s", gone)
		}
	})
}

// The program installs from a git repository, and needs nothing of the checkout to run the demo.
// `make compat` leaves this test to `make interop ONLY=install`.
func TestInstallFromGit(t *testing.T) {
	needBuilds(t)
	const installed build = "installed"
	tmp := t.TempDir()
	must(t, tmp, "git", "init", "--quiet", "--bare", "--initial-branch=main", "repo")
	must(t, root, "git", "push", "--quiet", "--no-verify", tmp+"/repo", "HEAD:refs/heads/main")
	os.Remove(installed.program())
	// Dependencies come from this machine's module cache, and nothing is added to that.
	cache := strings.TrimSpace(must(t, tmp, "go", "env", "GOMODCACHE"))
	must(t, tmp, "env", "GOBIN="+installed.dir(), "GOMODCACHE="+tmp+"/mod", "GOPROXY=file://"+cache+"/cache/download",
		"GONOPROXY="+module, "GOSUMDB=off", "GIT_ALLOW_PROTOCOL=file",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+tmp+"/repo.insteadOf", "GIT_CONFIG_VALUE_0=https://"+module,
		"go", "install", "-trimpath", "-modcacherw", module+"/cmd/tenure@main")

	n := site{t, t.TempDir()}.node("demo")
	n.flags = []string{"dev", "--listen", n.addr}
	n.start(installed).ready().do(`send lead --data '{"text":"hello"}' --wait`)
	eventually(t, "the demo's last seat has worked", func() bool { return len(n.logged(`turn_completed .*seat=support`)) > 0 })
	n.stop(syscall.SIGTERM)
}
