package upgrade_test

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"
)

func readFile(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Package graph holds the schema against a copy, so that it needs no history. This checks the copy.
func TestSchemaCopy(t *testing.T) {
	eachOf(t, []build{newestRelease}, func(t *testing.T, release build) {
		must(t, root, "cmp", "testdata/schema/released.graphql", release.dir()+"/schema.graphql")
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

// This reads the releases' own schemas. TestSchemaOnlyGrows in package graph also checks types and defaults.
func TestSchemaKeepsItsNames(t *testing.T) {
	eachRelease(t, func(t *testing.T, release build) {
		for _, gone := range missing(schemaNames(t, release.dir()+"/schema.graphql"), schemaNames(t, root+"/schema.graphql")) {
			t.Errorf("gone from the GraphQL schema: %s", gone)
		}
	})
}

// The program installs from a git repository, and needs nothing of the checkout to run the demo.
// `make ci-full ONLY=upgrade` leaves this test to `make interop ONLY=install`.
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
