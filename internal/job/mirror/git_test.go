package mirror_test

import (
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/mirror"
)

// useGit makes a script the node's git.
func useGit(t *testing.T, dir, script string) {
	t.Helper()
	if err := os.WriteFile(dir+"/git", []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestGitsVersionIsChecked(t *testing.T) {
	for script, want := range map[string]string{
		"echo git version 1.99.0":                   "is git version 1.99.0; upgrade it",
		"echo git version 2.9.5":                    "is git version 2.9.5; upgrade it",
		"echo git version 2.30.2":                   "is git version 2.30.2; upgrade it",
		"exit 127":                                  "does not run: exit status 127",
		"echo git version 2.31.0":                   "",
		"echo 'git version 2.39.5 (Apple Git-154)'": "",
		"echo git version 3.0.0":                    "",
		"echo something else":                       "",
	} {
		dir := t.TempDir()
		useGit(t, dir, script)
		if _, err := mirror.FindGit(); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}

		// An upgrade counts at once, and is not checked again.
		for _, script := range []string{"echo git version 2.50.0", "exit 1"} {
			useGit(t, dir, script)
			if _, err := mirror.FindGit(); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestCloneHasSHA1WhateverGitPrefers(t *testing.T) {
	r := newRig(t)
	r.read()
	r.sh(`cd '` + r.Dir + `'/*; rm -r ./*; git init -q --bare --object-format=sha256`)

	git, _ := mirror.FindGit()
	useGit(t, t.TempDir(), `GIT_DEFAULT_HASH=sha256 exec '`+git+`' "$@"`)
	r.restart()
	r.Read(t.Context(), r.repo, r.push) // which removes the clone with the other hash
	if b := r.read(); b.Base != r.push.Start {
		t.Errorf("got %+v", b)
	}
}
