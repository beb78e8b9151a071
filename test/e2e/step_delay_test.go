package e2e_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

var measureStepDelay = flag.Bool("step-delay", false, "run TestStepDelay, which measures how soon a launch's steps can be read")

// TestStepDelay logs the time from the end of a model's answer until a reader like `job show -f` has its step. It is no
// benchmark only because the nodes of this package need a *testing.T.
func TestStepDelay(t *testing.T) {
	if !*measureStepDelay {
		t.Skip("it is a measurement; pass -step-delay")
	}

	const answers = 20
	s, ends := startAskingSeat(t, answers)
	id := s.job(t)
	deadline := time.Now().Add(5 * time.Minute)

	var delays []time.Duration
	for after := ""; len(delays) < answers; <-time.After(500 * time.Millisecond) {
		var got struct {
			Errors []any
			Data   struct {
				JobSteps struct {
					Steps  []runStep
					Cursor string
				}
			}
		}
		data := s.graphText(fmt.Sprintf(`{jobSteps(id: %q %s) {cursor steps {kind text}}}`, id, after))
		read := time.Now()
		if err := json.Unmarshal(data, &got); err != nil || got.Errors != nil || read.After(deadline) {
			t.Fatalf("after %d steps: %v: %s", len(delays), err, data)
		}

		for _, step := range got.Data.JobSteps.Steps {
			if step.Text != "Done." {
				t.Fatalf("got %+v", step)
			}
			delays = append(delays, read.Sub(<-ends).Round(time.Millisecond))
		}
		if cursor := got.Data.JobSteps.Cursor; cursor != "" {
			after = fmt.Sprintf(", after: %q", cursor)
		}
	}

	s.must(nil, "job", "cancel", id)
	slices.Sort(delays)
	t.Logf("%d answers: median %v, longest %v", answers, (delays[answers/2-1]+delays[answers/2])/2, delays[answers-1])
}

// startAskingSeat starts a launch that asks its model so many times, 0.2 to 3 seconds apart. ends gets the end of each answer.
// The command then stays, since its exit would have the last steps copied at once.
func startAskingSeat(t *testing.T, answers int) (_ proxiedSeat, ends <-chan time.Time) {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}

	ended := make(chan time.Time, answers)
	m := &countingModel{script: []string{"done"}}
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.ServeHTTP(w, r)
		ended <- time.Now()
	}))
	t.Cleanup(model.Close)

	var script strings.Builder
	random := rand.New(rand.NewPCG(1, 1))
	for range answers {
		fmt.Fprintf(&script, "sleep %.2f; curl -sf -d {} $OPENAI_BASE_URL/responses; ", 0.2+2.8*random.Float64())
	}

	document := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
providers: {openai: {url: "%s/v1", key: model-key}}
roles: [{handle: dev, runner: {sandbox: {}}, confine: bwrap, network: none, sandbox: {model_provider: openai, command: [sh, -c, %q]}}]
`, model.URL, script.String()+"sleep 60"))
	node := startProgram(t, os.Args[0], "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", document,
		"--secrets-dir", filepath.Dir(fileOf(t, "model-key", proxiedKey)))
	node.awaitHeld(0, 1, startLimit)
	node.must(nil, "send", "dev", "--text", "Look around.")

	return proxiedSeat{running: node}, ended
}
