package sandbox_test

import (
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// withSetup returns a launch in the rig's repository.
func (r *checkoutRig) withSetup(script string, setup ...string) sandbox.Ref {
	ref := shell(script)
	ref.Spec.Env = r.env
	ref.Spec.Secrets = map[string]string{"npm": "npm"}
	ref.Spec.Confine = true
	ref.Spec.Strict = true
	ref.Spec.Network = &events.NetworkSpec{}
	ref.Spec.Repository = &r.repo
	ref.Spec.Setup = setup

	return ref
}

func (r *checkoutRig) launch(ref sandbox.Ref) sandbox.Status {
	start(r.T, r.node, ref, sandbox.Input{Stdin: "the brief", Push: r.push})
	return pollUntil(r.T, r.node, ref, ended)
}

func setupLog(output string) string {
	return "tenure: running sandbox.setup\n" + output + "tenure: sandbox.setup has succeeded\n"
}

func TestLogShowsASetupThatHangs(t *testing.T) {
	r := newCheckoutRig(t)
	plain := shell("echo ran")
	plain.Spec.Setup = []string{"sh", "-c", "echo waiting; tail -f /dev/null"}

	for _, ref := range []sandbox.Ref{plain, r.withSetup("echo ran", plain.Spec.Setup...)} {
		start(t, r.node, ref, sandbox.Input{Push: r.push})
		s := pollUntil(t, r.node, ref, func(s sandbox.Status) bool { return ended(s) || strings.Contains(s.Stderr, "waiting") })
		if ended(s) || s.Stderr != "tenure: running sandbox.setup\nwaiting\n" {
			t.Errorf("got %+v", s)
		}
		if err := r.node.Stop(t.Context(), ref); err != nil {
			t.Error(err)
		}
	}
}

func TestSetupRunsBeforeTheCommand(t *testing.T) {
	r := newCheckoutRig(t)
	const script = "#!/bin/sh\ncat; echo $JOB_SEAT ${JOB_SECRETS-none} >made; echo out; echo err >&2; tail -f /dev/null &"

	home := isolationtest.Dir(t)
	isolationtest.Write(t, home, map[string]string{"bin/prepare": "-> ../opt/prepare", "opt/prepare": script})
	r.push.Start = r.sh(`cd first; mkdir scripts; cp ` + home + `/opt/prepare scripts/setup.sh; git add .
		git -c user.name=a -c user.email=a@example.org commit -qm setup; git push -q ../team/shop.git main; git rev-parse --verify HEAD`)
	t.Setenv("HOME", home)
	t.Setenv("PATH", home+"/bin:"+os.Getenv("PATH"))

	for _, program := range []string{"./scripts/setup.sh", "prepare"} {
		ref := r.withSetup("cat made -", program)
		s := r.launch(ref)
		if bundle, _ := r.bundle(ref); s.Stdout != "dev none\nthe brief" || s.Stderr != setupLog("out\nerr\n") || len(bundle) > 0 {
			t.Errorf("%s: got %+v", program, s)
		}
	}
}

func TestFailedSetupFailsTheLaunch(t *testing.T) {
	r := newCheckoutRig(t)
	setup := []string{"sh", "-c", `seq 9000; echo "no access with $TOKEN"; exit 7`}
	plain := shell("echo ran")
	plain.Spec.Setup = setup

	for _, ref := range []sandbox.Ref{plain, r.withSetup("echo ran", "sh", "-c", "seq 9000; echo no access; exit 7")} {
		s := r.launch(ref)
		failsRight := s.State == sandbox.Exited && s.ExitCode == 7 && strings.HasSuffix(s.Why, "sandbox.setup failed with exit code 7")
		if !failsRight || !strings.Contains(s.Stdout, "9000\nno access") || len(s.Stdout) > 5000 || strings.Contains(s.Stdout, token) {
			t.Errorf("got %.300v", s)
		}
	}

	r.push.Old = r.push.Start
	if s := r.launch(r.withSetup("cat; exit 2", "./missing")); s.Why != "" || !strings.HasSuffix(s.Stdout, "./missing: not found\n```\n\nthe brief") {
		t.Errorf("with a branch: got %+v", s)
	}
}

func TestSetupWithoutARepository(t *testing.T) {
	n := startNode(t, t.TempDir(), true)
	ref := shell("cat runs -; exit 3")
	ref.Spec.Setup = []string{"sh", "-c", `cat; echo "$0" | tee -a runs`, "it's  $1"}

	for _, log := range []string{setupLog("it's  $1\n"), ""} {
		start(t, n, ref, sandbox.Input{Stdin: "the brief"})
		if s := pollUntil(t, n, ref, ended); s.Stdout != "it's  $1\nthe brief" || s.Stderr != log || s.Why != "" {
			t.Errorf("launch %d: got %+v", ref.Launch, s)
		}
		ref.Launch++
	}
}

func TestDiscardedChangesAreReported(t *testing.T) {
	r := newCheckoutRig(t)
	r.push.Ref = ""
	for script, want := range map[string]sandbox.Status{
		`cat`: {Stdout: "the brief"},
		`trap 'echo caught; exit 0' TERM; kill $PPID $$`:       {Stdout: "caught\n"},
		`echo 1 >new; kill -9 $$`:                              {ExitCode: 137, Why: "the command ended with signal: killed", Discarded: true},
		`git commit -q --allow-empty -m a; rm "$TMPDIR"/job-*`: {Discarded: true},
		`echo 1 >numbers; echo Why? >"$JOB_QUESTION_FILE"`:     {Question: "Why?", Discarded: true},
	} {
		s := r.launch(r.withSetup(script))
		endsRight := s.ExitCode == want.ExitCode && s.Stdout == want.Stdout && s.Question == want.Question && s.Why == want.Why
		if !endsRight || s.Discarded != want.Discarded {
			t.Errorf("%s: got %+v", script, s)
		}
	}

	// The launch after a question knows the setup's changes too, although the base has moved on.
	ref := r.withSetup("touch numbers", "sh", "-c", "echo 1 >>numbers; chmod +x HEAD; echo >new")
	for range 2 {
		if s := r.launch(ref); s.ExitCode != 0 || s.Discarded {
			t.Errorf("launch %d: got %+v", ref.Launch, s)
		}
		ref.Launch++
		r.push.Start = strings.Repeat("1", 40)
	}
}

func TestCheckoutFollowsTheBase(t *testing.T) {
	r := newCheckoutRig(t)
	r.sh(`cd team/shop.git; git branch release/1; git branch next`)
	r.repo.Base = "next"
	const script = `git branch --show-current; git symbolic-ref --short refs/remotes/origin/HEAD`

	r.push.Base = "release/1"
	if s := r.launch(r.withSetup(script)); s.Stdout != "tenure/dev/7\norigin/release/1\n" {
		t.Errorf("with a pull request's base: got %+v", s)
	}

	r.push = events.JobPush{Start: r.push.Start}
	if s := r.launch(r.withSetup(script)); s.Stdout != "next\norigin/next\n" || s.Discarded {
		t.Errorf("for other mail: got %+v", s)
	}
}

func TestNoReplyGetsOnlyNotesAboutWork(t *testing.T) {
	r := newCheckoutRig(t)
	for script, alone := range map[string]bool{
		`echo NO_REPLY`:                  true,
		`echo Done`:                      false,
		`echo NO_REPLY; echo 1 >numbers`: false,
		`echo NO_REPLY; echo 1 >numbers; git stash -q`: false,
	} {
		s := r.launch(r.withSetup("echo log >>.git/info/exclude; touch log; " + script))
		if (s.Stdout == "NO_REPLY\n") != alone || strings.Contains(s.Stdout, "`log`") == alone {
			t.Errorf("%s: got %+v", script, s)
		}
	}
}
