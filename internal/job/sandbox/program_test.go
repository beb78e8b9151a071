package sandbox_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

var program = sandbox.Program{Secrets: secrets}

// providedBy returns a launch whose provider is a script. The verb is $0.
func providedBy(script string) sandbox.Ref {
	ref := shell("work")
	ref.ID, ref.Spec.Provider, ref.Spec.ProviderEnv = "sb-1", []string{"sh", "-c", script}, map[string]string{"KEY": "${secret:t}"}
	return ref
}

func TestProviderRequests(t *testing.T) {
	file := t.TempDir() + "/requests"
	ref := providedBy(`echo "$0 $KEY $(cat)" >>` + file + `; echo '{"state": "running"}'`)
	ref.Launch = 2
	errStart := program.Start(t.Context(), ref, sandbox.Input{Answer: "yes", Reseeded: true})
	_, errPoll := program.Poll(t.Context(), ref, 1500*time.Millisecond)
	if err := errors.Join(errStart, errPoll, program.Stop(t.Context(), ref)); err != nil {
		t.Fatal(err)
	}
	want := strings.ReplaceAll(`start @ {"sandbox":"sb-1","launch":2,"command":["sh","-c","work"],"env":{"JOB_ANSWER":"yes","JOB_ID":"job-1","JOB_LAUNCH":"2","JOB_RESEEDED":"1","JOB_SEAT":"dev","TOKEN":"@"},"stdin":"","ttl_seconds":60}
poll @ {"sandbox":"sb-1","launch":2,"ttl_seconds":2}
stop @ {"sandbox":"sb-1","launch":2}
`, "@", token)
	if got, _ := os.ReadFile(file); string(got) != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestBadProviderLeavesTheStateUnknown(t *testing.T) {
	for script, want := range map[string]string{
		`true`:                                     "one JSON object",
		`echo null`:                                "one JSON object",
		`echo "hi $KEY"; echo '{}'`:                "hi [secret]",
		`echo '{"state":"running"}{}'`:             "one JSON object",
		`echo '{"state":"done"}'`:                  "not a state",
		`echo '{"state":"exited"}'`:                "needs an exit_code",
		`echo '{"state":"exited","exit_code":""}'`: "exit_code has the wrong type",
		`echo '{"error":"no quota"}'`:              "no quota",
		`echo '{"state":"missing"}'; echo "bad key $KEY" >&2; exit 1`: "bad key [secret]",
		`yes`: "more than 8 MiB",
	} {
		if s, err := program.Poll(t.Context(), providedBy(script), time.Second); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %+v, %v; want %q", script, s, err, want)
		}
	}
}

func TestOnlyARefusalFailsTheStart(t *testing.T) {
	for script, final := range map[string]bool{`echo '{"error":"no quota"}'`: true, `exit 1`: false, `echo noise`: false} {
		err := program.Start(t.Context(), providedBy(script), sandbox.Input{})
		if err == nil || errors.As(err, new(*sandbox.StartError)) != final {
			t.Errorf("%s: got %v", script, err)
		}
	}
}

func TestHangingProviderIsKilled(t *testing.T) {
	file, done := t.TempDir()+"/pid", make(chan error, 1)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { done <- program.Stop(ctx, providedBy(`sleep 600 & echo $! >`+file+`; wait`)) }()
	var pid []byte
	eventually(t, "the provider", func() bool { pid, _ = os.ReadFile(file); return len(pid) > 0 })
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	eventually(t, "the end of its child", func() bool { return !alive(string(pid)) })
}

func TestTailLeaksNoPartOfASecret(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const secret = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
		text := strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{secret, "a", "line\n"}), 10, 100).Draw(t, "text"), "")
		cut := rapid.IntRange(0, len(text)).Draw(t, "cut")
		got := sandbox.Tail(rapid.IntRange(1, 100).Draw(t, "size"), secret, []string{text[:cut], text[cut:]})
		if !strings.HasSuffix(strings.ReplaceAll(text, secret, "[secret]"), got) {
			t.Fatalf("%q is not the end of the redacted text", got)
		}
	})
}

// FuzzPollResponse checks that whatever is accepted from a provider can be reported by mail.
func FuzzPollResponse(f *testing.F) {
	escaped := strings.Repeat("<", 70_000)
	worst, _ := json.Marshal(sandbox.Status{State: sandbox.Exited, Stdout: escaped, Stderr: escaped, Question: escaped, Why: escaped})
	f.Add(worst)
	f.Add([]byte(`{"state":"exited","exit_code":0,"usage":{"usd":1}}`))
	subjects, _ := events.NewSubjects("tenure")
	f.Fuzz(func(t *testing.T, out []byte) {
		if s, err := sandbox.ParsePoll(out, token); err == nil {
			if _, err := events.EncodeMail(subjects, shell("").Report(sandbox.EventExited, s).Mail("dev"), "1"); err != nil {
				t.Fatal(err)
			}
		}
	})
}
