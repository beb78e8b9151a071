package rehearsal

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

const (
	ErrGone    = errGone
	ErrCut     = errCut
	ErrGaps    = errGaps
	ErrNoModel = errNoModel
	ErrUnended = errUnended
	ErrErased  = errErased

	DoubtContinued = doubtContinued
	MaxHeld        = maxHeld
	MaxPauses      = maxPauses
	MaxAskersRead  = maxAskersRead
)

var (
	ToolsUnder = toolsUnder
	Shortened  = Report.shortened
)

func RecordedMail(a steps.Attempt) ([]runner.TriggerEvent, error) {
	r, err := recordOf([]steps.Attempt{a})
	return r.mail, err
}

func RecordedResults(a steps.Attempt) Results { return record{Attempt: a}.results() }

func HavingUsed(u events.Usage) Chosen { return Chosen{usage: u} }

// Rewinding is held by the rehearsal that copies a memory.
func (s *Service) Rewinding() chan struct{} { return s.deps.rewinding }
