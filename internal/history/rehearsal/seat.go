// Package rehearsal runs the turns of a model seat under a draft of the company, without their effects. Read it
// in this order:
//
//   - seat.go: one turn is played with the code that runs a live one, on a memory and on jobs that stay in RAM.
//   - tools.go: what stands in for each tool. This decides what can reach the outside.
//   - report.go: what a turn did, from its steps.
//   - conversation.go: messages that were never sent, for cases and for the console's chat.
//   - record.go and past.go: a past turn is rebuilt from its record.
//   - draft.go: what a draft changes.
//   - plan.go: which turns are chosen, and what they cost.
//   - service.go: a node runs the rehearsals of the seats that it holds.
//
// A rehearsal has parts that cannot write, so a new effect of live turns is missing here unless somebody adds
// it. With a flag on the live worker instead, one forgotten check would refund an order. It runs on the seat's
// holder, which alone has the memory, the servers and the model's key. The request is rebuilt, because
// recording each one whole would grow with the square of a conversation, and would keep what is forgotten
// later. A job erases its context when it ends, so a turn that continued one is rebuilt from the turn that
// paused.
//
// Nothing is stored, so there is nothing to erase, back up or hand over. The API polls the holder, since a
// question that waited there would take one of the bus's few places. Rehearsals set room aside in the budget
// for their requests under way, or many at once could use up a cap and stop the live seat.
package rehearsal

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Seat is a model seat as a draft would run it.
type Seat struct {
	Company company.Company
	Role    company.Role
	Model   model.Model
	Place   knowledge.Job
	// Brief tells a turn the time and its readers, as on a node.
	Brief func(ctx context.Context, t *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error)

	// Tools describe those that are not built in. They are never called.
	Tools []tool.Tool
	// AllTools says that a node would find no others, so that a rule which matches none of them is a mistake.
	AllTools bool
	// Live returns a tool that may really be called if it only reads. If it is nil, none is.
	Live func(name string) (_ tool.Tool, ok bool)
	// Fence, if not nil, returns an error once the rehearsal has to end.
	Fence func() error
}

// ModelRole returns the role of a seat, or an error unless its runner is a model.
func ModelRole(c company.Company, handle string) (company.Role, error) {
	role, known := c.Role(handle)
	switch {
	case !known:
		return role, fmt.Errorf("the company has no seat %q", handle)
	case role.Kind != company.Agent || len(role.Runner.Models()) == 0:
		return role, fmt.Errorf("the runner of %s is not a model, and only model seats can be rehearsed", handle)
	}
	return role, nil
}

// A scene is one turn with all that it finds.
type scene struct {
	turn      *turn.Turn
	memory    *memory.Scratch
	history   map[string]events.ExchangeKept
	jobs      *jobhost.Rehearsal // with what it knows of the past; play adds the rest
	results   Results
	documents turn.DocumentsFunc
	files     runner.FileReader
	given     []events.TurnStep // see model.Model.Given
}

// played is what came of a scene.
type played struct {
	turn.Rehearsed
	Report
}

// play runs the turn of a scene.
func (s Seat) play(ctx context.Context, sc scene) played {
	sc.turn.Seat, sc.turn.AgentID, sc.turn.Attempt = s.Role.Handle, company.AgentID(s.Company.Name, s.Role.Handle), 1
	sc.jobs.Company, sc.jobs.Role, sc.jobs.Turn, sc.jobs.Total = s.Company, s.Role, sc.turn, sc.memory.Total
	sc.jobs.AllTools = s.AllTools
	stand := &standIns{seat: s, turn: sc.turn, results: sc.results, fates: map[string]Fate{}}
	fence := s.Fence
	if fence == nil {
		fence = func() error { return nil }
	}
	var ofMemory []string // their recorded results may quote what was forgotten since
	for _, t := range sc.memory.Tools() {
		ofMemory = append(ofMemory, t.Name)
	}
	var agent runner.Runner = s.Model
	if sc.given != nil {
		agent = s.Model.Given(sc.given, ofMemory)
	}

	done := turn.Rehearsal{
		Runner: agent, Tools: stand.tools(sc.memory), Memory: sc.memory, Jobs: sc.jobs, History: sc.history,
		Documents: sc.documents, Files: sc.files, Around: s.Brief, Fence: fence,
	}.Run(ctx, sc.turn)
	report := reportOf(done, stand.fate)
	report.Message = messageOf(sc.turn.Events)
	if sc.jobs.Unmatched != nil && !s.AllTools {
		report.note("a node would refuse this seat, unless it has more tools than the rehearsal: " + sc.jobs.Unmatched.Error())
	}
	return played{done, report}
}
