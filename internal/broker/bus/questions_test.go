package bus_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// answering is a running bus with the handlers of questions too.
func answering(t *testing.T, over carriers, self string, commands, questions map[string]bus.Handler) ops {
	t.Helper()
	return runBusWith(t, over, self, moments{known: true}, func(b *bus.Bus) {
		for name, fn := range commands {
			b.Handle(name, fn)
		}
		for name, fn := range questions {
			b.Answer(name, fn)
		}
	})
}

// inquire asks a question without arguments.
func inquire(ctx context.Context, asker ops, node, name string) (answer json.RawMessage, err error) {
	err = asker.Inquire(ctx, node, name, nil, &answer)
	return answer, err
}

// TestBusQuestions: a question and its answer arrive whole, each answer is made anew, and every
// way in which there is none arrives as what it is.
func TestBusQuestions(t *testing.T) { overEach(t, busQuestions) }

func busQuestions(t *testing.T, over carriers) {
	asked := 0
	answering(t, over, "n2:00000002", echo, map[string]bus.Handler{
		"count": func(context.Context, bus.Request) (json.RawMessage, error) {
			asked++
			return json.RawMessage(fmt.Sprint(asked)), nil
		},
		"long": func(context.Context, bus.Request) (json.RawMessage, error) {
			return json.RawMessage(`"` + strings.Repeat("x", bus.MaxReply-2) + `"`), nil
		},
		"refuse": func(context.Context, bus.Request) (json.RawMessage, error) {
			return nil, errcode.New(errcode.NotHeld, "not here")
		},
		"stuck": func(ctx context.Context, _ bus.Request) (json.RawMessage, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		},
	})
	asker := answering(t, over, "n1:00000001", nil, nil)
	for want := range 2 {
		got, err := inquire(t.Context(), asker, "n2", "count")
		if err != nil || string(got) != fmt.Sprint(want+1) {
			t.Errorf("question %d: %s, %v", want+1, got, err)
		}
	}
	if got, err := inquire(t.Context(), asker, "n2", "long"); err != nil || len(got) != bus.MaxReply {
		t.Errorf("a long answer: %d bytes, %v", len(got), err)
	}
	_, err := inquire(t.Context(), asker, "n2", "refuse")
	wantCode(t, "a refusal", err, errcode.NotHeld)
	_, err = inquire(t.Context(), asker, "n2", "echo")
	wantCode(t, "a command is no question", err, errcode.UnknownCommand)
	_, err = inquire(t.Context(), asker, "n3", "count")
	wantErr(t, "nobody there", err, events.ErrUnavailable)
	short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err = inquire(short, asker, "n2", "stuck")
	wantErr(t, "no answer in time", err, events.ErrUnavailable)
}

// TestBusQuestionsHaveTheirOwnSlots: a node that has as many questions as it takes still carries
// out commands.
func TestBusQuestionsHaveTheirOwnSlots(t *testing.T) { overEach(t, busQuestionsOwnSlots) }

func busQuestionsOwnSlots(t *testing.T, over carriers) {
	entered, proceed := make(chan struct{}, 100), make(chan struct{})
	answering(t, over, "n2:00000002", echo, map[string]bus.Handler{
		"slow": func(context.Context, bus.Request) (json.RawMessage, error) {
			entered <- struct{}{}
			<-proceed
			return json.RawMessage(`1`), nil
		},
	})
	asker := answering(t, over, "n1:00000001", nil, nil)
	const most = 32
	var asking sync.WaitGroup
	for range most {
		asking.Go(func() {
			if _, err := inquire(t.Context(), asker, "n2", "slow"); err != nil {
				t.Error(err)
			}
		})
	}
	for range most {
		await(t, "a slow question", entered)
	}
	_, err := inquire(t.Context(), asker, "n2", "slow")
	wantErr(t, "one too many", err, events.ErrBusy)
	if reply, err := asker.Ask(t.Context(), "n2", "echo", request("1")); err != nil || string(reply) != "1" {
		t.Errorf("a command beside them: %s, %v", reply, err)
	}
	close(proceed)
	asking.Wait()
}
