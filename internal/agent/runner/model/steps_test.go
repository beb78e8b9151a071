package model_test

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// slowSteps takes a while to store steps, and counts them.
type slowSteps struct{ stored atomic.Int32 }

func (*slowSteps) TurnWrite(events.Event) (events.Write, error) { return events.Write{}, nil }

func (s *slowSteps) AppendTurns(context.Context, []events.Write) error {
	<-time.After(10 * time.Millisecond)
	s.stored.Add(1)
	return nil
}

// So a crash loses at most one round.
func TestARoundIsStoredBeforeTheNextRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		shell := &slowSteps{}
		writer := steps.NewWriter(shell, slog.New(slog.DiscardHandler))
		var writing sync.WaitGroup
		defer writing.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		writing.Go(func() { writer.Run(ctx) })
		var storedAt []int32
		server := modeltest.New(llm.ChatCompletions, func(modeltest.Request) modeltest.Answer {
			storedAt = append(storedAt, shell.stored.Load())
			if len(storedAt) < 3 {
				return modeltest.Answer{Calls: []modeltest.Call{{Name: "unknown"}}}
			}
			return modeltest.Answer{Text: "Done."}
		})
		recorded := steps.With(ctx, writer.Begin("s", events.TurnAttempt{}, nil))
		_, err := model.Model{Chat: server.Chat("m")}.Run(recorded, runner.Request{}, asks{fenced: func() bool { return false }})
		if err != nil || !slices.Equal(storedAt, []int32{0, 1, 2}) {
			t.Errorf("at each request, so many rounds were stored: %v, %v", storedAt, err)
		}
	})
}
