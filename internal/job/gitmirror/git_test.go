package gitmirror_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/job/gitmirror"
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
		if _, err := gitmirror.FindGit(); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}

		// An upgrade counts at once, and is not checked again.
		for _, script := range []string{"echo git version 2.50.0", "exit 1"} {
			useGit(t, dir, script)
			if _, err := gitmirror.FindGit(); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestCloneHasSHA1WhateverGitPrefers(t *testing.T) {
	r := newRig(t)
	r.read()
	r.sh(`cd '` + r.Dir + `'/*; rm -r ./*; git init -q --bare --object-format=sha256`)

	git, _ := gitmirror.FindGit()
	useGit(t, t.TempDir(), `GIT_DEFAULT_HASH=sha256 exec '`+git+`' "$@"`)
	r.restart()
	r.Read(t.Context(), r.repo, r.push) // which removes the clone with the other hash
	if b := r.read(); b.Base != r.push.Start {
		t.Errorf("got %+v", b)
	}
}

func TestAScanMayTakeLongAfterGitHasEnded(t *testing.T) {
	dir := t.TempDir()
	useGit(t, dir, `printf 'a\0b\0'`)

	synctest.Test(t, func(t *testing.T) {
		got := ""
		err := gitmirror.Scan(t.Context(), dir, func(item []byte) {
			<-time.After(time.Minute)
			got += string(item) + ";"
		}, "rev-list")
		if err != nil || got != "a;b;" {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

func TestAScanSaysWhyItEndedEarly(t *testing.T) {
	dir := t.TempDir()
	useGit(t, dir, `printf 'a\0b'; echo no such commit >&2; exit 128`)
	if err := gitmirror.Scan(t.Context(), dir, func([]byte) {}, "rev-list"); err == nil || !strings.Contains(err.Error(), "128: no such commit") {
		t.Errorf("a git that failed: %v", err)
	}

	useGit(t, dir, `printf 'a\0'; sleep 3600`)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := gitmirror.Scan(ctx, dir, func([]byte) { cancel() }, "rev-list"); !errors.Is(err, context.Canceled) {
		t.Errorf("a git that hangs: %v", err)
	}
}
