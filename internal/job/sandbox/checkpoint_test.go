package sandbox_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// saving returns a launch with checkpoints.
func (r *checkoutRig) saving(script string, every time.Duration) sandbox.Ref {
	ref := shell(script)
	ref.Spec.Env = map[string]string{"DB": "${secret:db}"}
	ref.Spec.Secrets = map[string]string{"db": "db"}
	ref.Spec.Confine = true
	ref.Spec.Network = &events.NetworkSpec{}
	ref.Spec.Repository = &r.repo
	ref.Spec.Checkpoint = events.MillisOf(every)

	r.node.Secrets = func(_ context.Context, name string) (string, error) {
		return map[string]string{"token": token, "db": "the-password-of-the-database"}[name], nil
	}

	return ref
}

func (r *checkoutRig) file(ref sandbox.Ref, file sandbox.File) (all []byte) {
	for {
		chunk, err := r.node.Read(r.Context(), ref, file, int64(len(all)))
		if err != nil {
			r.Fatal(err)
		}

		all = append(all, chunk.Data...)
		if chunk.Last() {
			return all
		}
	}
}

func (r *checkoutRig) checkpointState(ref sandbox.Ref) (s sandbox.CheckpointState) {
	if data := r.file(ref, sandbox.CheckpointStateFile); len(data) > 0 && json.Unmarshal(data, &s) != nil {
		r.Fatalf("the state is %q", data)
	}

	return s
}

func TestRunContinuesOnAnotherNode(t *testing.T) {
	r := newCheckoutRig(t)
	lost := r.saving(`echo one >>numbers; git commit -qam mine; head -c 8300000 /dev/urandom >.git/large; mv .git/large .; sleep 600`, 200*time.Millisecond)
	start(t, r.node, lost, sandbox.Input{Stdin: "the brief", Push: r.push})

	var checkpoint []byte
	eventually(t, "a checkpoint with the large file", func() bool {
		checkpoint = r.file(lost, sandbox.CheckpointFile)
		return len(checkpoint) > 8300000 && r.checkpointState(lost).Digest == fmt.Sprintf("%x", sha256.Sum256(checkpoint))
	})
	stop(t, r.node, lost)

	handlers := map[[2]string]bus.Handler{}
	holder := &sandbox.Router{Gone: func(context.Context, string) (time.Duration, error) { return 0, nil }}
	holder.Serve(limitedBus{fakeBus{"holder", handlers}}, "holder:00000001")
	(&sandbox.Router{Local: r.node}).Serve(limitedBus{fakeBus{"host", handlers}}, "host:00000001")

	retry := r.saving(`git status --porcelain; cat`, time.Hour)
	retry.Node = "host"
	start(t, holder, retry, sandbox.Input{Stdin: "the brief", Push: r.push, Checkpoint: checkpoint})
	s := pollUntil(t, holder, retry, ended)
	if !strings.Contains(s.Stdout, "?? large\nYou are continuing") || !strings.HasSuffix(s.Stdout, "\n\nthe brief") {
		t.Errorf("got %+v", s)
	}
	if state := r.checkpointState(retry); state != (sandbox.CheckpointState{Restored: true}) {
		t.Errorf("the retry has changed nothing, and its state is %+v", state)
	}

	r.write("bundle", r.file(retry, sandbox.BundleFile))
	got := r.sh("cd first; git fetch -q ../bundle HEAD; git log --format=%s ..FETCH_HEAD; git cat-file -s FETCH_HEAD:large")
	if got != "Work on issue #7\nmine\n8300000" {
		t.Errorf("the bundle has %q", got)
	}
}

func (r *checkoutRig) write(name string, data []byte) {
	if err := os.WriteFile(filepath.Join(r.dir, name), data, 0o600); err != nil {
		r.Fatal(err)
	}
}

func TestRunStartsAfreshAndSavesAtItsEnd(t *testing.T) {
	r := newCheckoutRig(t)
	ref := r.saving(`cat; touch new`, time.Hour)
	start(t, r.node, ref, sandbox.Input{Stdin: "the brief", Push: r.push, Checkpoint: []byte("damaged")})

	s := pollUntil(t, r.node, ref, ended)
	state := r.checkpointState(ref)
	if s.Stdout != "the brief" || state.Restored || !strings.Contains(state.Afresh, "could not be restored") {
		t.Errorf("got %+v and %+v", s, state)
	}
	if state.Number != 1 || state.At.IsZero() {
		t.Errorf("there is no last checkpoint: %+v", state)
	}
}

func TestACommandThatFailsIsSavedOnceMore(t *testing.T) {
	r := newCheckoutRig(t)
	ref := r.saving(`touch new; exit 3`, time.Hour)
	start(t, r.node, ref, sandbox.Input{Push: r.push})

	s := pollUntil(t, r.node, ref, ended)
	if state := r.checkpointState(ref); s.ExitCode != 3 || state.Number != 1 {
		t.Errorf("got %+v and %+v", s, state)
	}
}

func TestKeeperChecksWhatItTakes(t *testing.T) {
	r := newCheckoutRig(t)
	for script, want := range map[string]sandbox.CheckpointState{
		`echo x >job-checkpoint; say`:                               {Number: 1},
		`echo x >other; ln -s other job-checkpoint; say`:            {},
		`truncate -s 8388609 job-checkpoint; say`:                   {},
		`mkfifo job-checkpoint; echo '{"Digest":"0"}' >job-saving`:  {},
		`echo x >job-checkpoint; echo '{"Digest":"0"}' >job-saving`: {},
		`echo '{"Restored":true}' >job-saving`:                      {},
		`echo '{"Skipped":"'$DB'"}' >job-saving`:                    {Skipped: secret.Hide("the-password-of-the-database")("the-password-of-the-database")},
	} {
		const say = `say() { echo '{"Digest":"'$(sha256sum <job-checkpoint | cut -c-64)'"}' >job-saving; }; `
		ref := r.saving(say+`cd "$TMPDIR" || exit; `+script+"; kill -9 $PPID", time.Hour) // or the wrapper would have the last word
		start(t, r.node, ref, sandbox.Input{Push: r.push})

		s := pollUntil(t, r.node, ref, ended)
		state := r.checkpointState(ref)
		taken := len(r.file(ref, sandbox.CheckpointFile)) > 0
		state.Digest = ""
		state.At = time.Time{}
		if s.ExitCode != 137 || state != want || taken != (want.Number > 0) {
			t.Errorf("%s: got %+v and %+v", script, state, s)
		}
	}
}
