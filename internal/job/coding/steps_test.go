package coding_test

import (
	"bytes"
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

// stepsHost has a file of steps that fits one chunk.
type stepsHost struct {
	file []byte
	sent int
}

func (h *stepsHost) Read(_ context.Context, _ sandbox.Ref, _ sandbox.File, offset int64) (sandbox.Chunk, error) {
	h.sent += len(h.file[offset:])
	return sandbox.Chunk{Data: h.file[offset:]}, nil
}

func (*stepsHost) Absence(context.Context, sandbox.Ref) time.Duration { return 0 }

// Each line becomes one step that can be stored, and a stop that is retried reads no line again.
func FuzzStepsOfAHost(f *testing.F) {
	f.Add([]byte(`{"number":1,"kind":"answer","text":"a"}` + "\n" + `{"number":1,"kind":"own_tool","approved":true}` + "\n"))
	f.Add([]byte(`{"number":-7,"kind":"gap","at":"2027-01-01T00:00:00+24:00"}` + "\n\nnull\n" + `{"kind":"ended"}` + "\n{"))

	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute})
	if err != nil {
		f.Fatal(err)
	}

	f.Fuzz(func(t *testing.T, file []byte) {
		host := &stepsHost{file: file[:min(len(file), 1<<16)]}
		var stored []events.TurnStep
		var copied events.LaunchCopied
		d := coding.Deps{Hosts: host, Sandboxes: &sandboxtest.Fake{}}
		d.Store = store
		d.Steps = coding.StepDeps{
			Enabled: func() bool { return true },
			Copied:  func(context.Context, events.LaunchRecorded) (events.LaunchCopied, error) { return copied, nil },
			Append: func(_ context.Context, _ events.LaunchCopied, e events.LaunchRecorded) error {
				stored = append(stored, e.Steps...)
				copied = e.Copied
				return nil
			},
		}

		j := job.Record{Conversation: "c", Mail: []events.JobMail{{EventIDs: []string{"m"}}}, Spec: &events.SandboxSpec{Model: &events.ModelProviderSpec{}}}
		for range 2 {
			if err := d.BeforeStop(t.Context(), commands.Tenure{}, &oneJob{}, j, j.Sandbox); err != nil {
				t.Fatal(err)
			}
		}

		rest := len(host.file) - int(copied.Bytes)
		if len(stored) != bytes.Count(host.file[:copied.Bytes], []byte("\n")) || copied.Whole != (rest == 0) || host.sent > len(host.file)+rest {
			t.Errorf("%d steps and %+v, after %d bytes were read", len(stored), copied, host.sent)
		}

		last := 0
		for _, s := range stored {
			if _, err := json.Marshal(s); err != nil || s.Number <= last || s.Approved || s.Kind == events.StepEnded {
				t.Errorf("after %d comes %+v: %v", last, s, err)
			}
			last = s.Number
		}
	})
}
