package rehearsal

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A Result is what a call gets in place of the tool's answer.
type Result struct {
	Value json.RawMessage // as the tool would return it
	Err   error
	Fate  Fate // Recorded or OtherArguments
}

// Results answers a turn's calls, one at a time. ok is false if it has nothing for that tool.
type Results func(name string, args json.RawMessage) (_ Result, ok bool)

// noResultError ends a turn that has called a tool for which there is no result.
type noResultError struct{ tool string }

func (e *noResultError) Error() string {
	return "the model called " + e.tool + ", for which there is no result"
}

// Unwrap makes the runner end the turn, instead of telling the model.
func (*noResultError) Unwrap() error { return runner.ErrFenced }

// standIns makes the tools of one turn.
//
// Invariant: of the tools that it is given, it calls only those of the scratch memory, and those of Seat.Live that only read.
type standIns struct {
	seat    Seat
	turn    *turn.Turn
	results Results

	mu    sync.Mutex      // is held while results runs, and guards fates
	fates map[string]Fate // by callKey
}

// tools returns what a node would offer the turn, in the same order.
func (s *standIns) tools(scratch *memory.Scratch) []tool.Tool {
	c, role := s.seat.Company, s.seat.Role
	builtIn := append(scratch.Tools(), tool.Send(s.send), tool.Ask(s.send), s.answering(tool.SeatStatus(nil)))
	for _, t := range estate.Described(c) {
		if t.Recorded() {
			builtIn = append(builtIn, s.simulating(t))
		} else {
			builtIn = append(builtIn, s.answering(t))
		}
	}
	all := slices.DeleteFunc(builtIn, func(t tool.Tool) bool { return !c.Offers(role, t.Name) })
	for _, t := range s.seat.Tools {
		all = append(all, s.answering(t))
	}
	return all
}

// send checks mail to a colleague, and drops it.
func (s *standIns) send(_ context.Context, m events.Mail) error {
	if role, known := s.seat.Company.Role(m.Handle); !known || role.Kind != company.Agent {
		return fmt.Errorf("refused: %w", errcode.New(errcode.UnknownSeat, "the company has no agent on seat %q", m.Handle))
	}
	return nil
}

// answering returns t with its calls answered by the results, or by the live tool if that has a better answer.
func (s *standIns) answering(t tool.Tool) tool.Tool {
	return tool.OfServer(t, func(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
		if err := s.checkRequest(ctx, t.Name, args); err != nil {
			return nil, err
		}

		r, ok := s.result(t.Name, args)
		if live, reads := s.reader(t); reads && (!ok || r.Fate == OtherArguments) {
			r, ok = s.read(ctx, live, args), true
		}
		if !ok {
			r = Result{Fate: NoResult, Err: &noResultError{t.Name}}
		}
		s.note(t.Name, args, r.Fate)
		return r.Value, r.Err
	})
}

// checkRequest returns the refusal that a node would give a call of a REST operation. It sends nothing.
func (s *standIns) checkRequest(ctx context.Context, name string, args json.RawMessage) error {
	for _, server := range s.seat.Role.Servers {
		operation, found := server.Operation(name)
		if !found {
			continue
		}

		endpoint, err := rest.Compile(operation)
		if err != nil {
			return err
		}
		if _, err := endpoint.Request(ctx, server.URL, server.Operations, args); err != nil {
			return tool.Refuse(operation.Name, "%w", err)
		}
	}

	return nil
}

// simulating returns a built-in tool that writes, with calls that succeed. A result of the record has the right shape.
func (s *standIns) simulating(t tool.Tool) tool.Tool {
	return tool.OfServer(t, func(_ context.Context, args json.RawMessage) (json.RawMessage, error) {
		if r, ok := s.result(t.Name, args); ok && (r.Err == nil || r.Fate == Recorded) {
			return r.Value, r.Err
		}
		return json.RawMessage(`{"ok":true}`), nil
	})
}

// reader returns the live tool of t's name, if both only read. A draft's word alone does not count.
func (s *standIns) reader(t tool.Tool) (live tool.Tool, reads bool) {
	if s.seat.Live == nil || t.Recorded() {
		return live, false
	}
	live, ok := s.seat.Live(t.Name)
	return live, ok && !live.Recorded()
}

func (s *standIns) read(ctx context.Context, live tool.Tool, args json.RawMessage) Result {
	kit, err := tool.NewKit(s.turn.Caller(), []tool.Tool{live})
	if err != nil {
		return Result{Fate: Live, Err: err}
	}
	value, err := kit.Call(ctx, live.Name, args)
	return Result{Value: value, Err: err, Fate: Live}
}

func (s *standIns) result(name string, args json.RawMessage) (Result, bool) {
	if s.results == nil {
		return Result{}, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.results(name, args)
}

func (s *standIns) note(name string, args json.RawMessage, fate Fate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fates[callKey(name, args)] = fate
}

// fate says how a call that has reached its tool was answered.
func (s *standIns) fate(call events.TurnStep) Fate {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fate, noted := s.fates[callKey(call.Tool, call.Input)]; noted {
		return fate
	}
	return Simulated
}

// callKey is equal for calls with equal arguments, however they are spelled. Tools get null as an empty object.
func callKey(name string, args json.RawMessage) string {
	if len(args) == 0 || string(args) == "null" {
		args = json.RawMessage(`{}`)
	}
	return tool.SameCall(name, args)
}
