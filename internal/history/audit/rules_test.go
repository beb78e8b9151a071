package audit_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// ruled gives dev these keys in place of approve.
func (s *shop) ruled(keys string) { s.revise("approve: [shop__refund]", keys) }

const over = `rules: [{tool: shop__refund, when: "args.eur > 50", then: `

var ruleForgeries = []forgery{
	{audit.RuleApproval, "without the approval (rules[0]", func(s *shop) {
		s.ruled(over + `require_approval}]`)
		s.add(s.attempt("r", "m1", refundStep(refundArgs, false)))
	}},
	{audit.RuleApproval, "without the refusal (rules[0]", func(s *shop) {
		s.ruled(over + `deny}]`)
		s.release()
		s.add(s.resume("r", refundArgs))
	}},
	{audit.RuleApproval, "without the refusal (rules[0]", func(s *shop) {
		s.ruled(over + `deny}]`)
		step := refundStep(refundArgs, false)
		step.Outcome = string(events.CallUnknown)
		s.add(s.attempt("r", "m1", step))
	}},
	{audit.RuleApproval, "without the refusal (rules[0]", func(s *shop) {
		s.ruled(over + `deny}]`)
		step := refundStep(refundArgs, false)
		step.Outcome, step.Output = string(events.CallFailed), []byte(`"sold out"`)
		s.add(s.attempt("r", "m1", step))
	}},
	{audit.RuleApproval, "without the refusal (rules[0]", func(s *shop) {
		s.ruled(`title: free`)
		step := refundStep(refundArgs, false)
		step.Outcome, step.Output = string(events.CallFailed), []byte(`"sold out"`)
		s.add(s.attempt("r", "m1", step))
		s.ruled(over + `deny}]`)
		again := s.attempt("r2", "m1", step)
		again.Attempt = 2
		s.add(again)
	}},
	{audit.RuleApproval, "without the bound arguments", func(s *shop) {
		s.ruled(`bind: {shop__refund: {order: requester.user}}`)
		e := s.attempt("r", "m1", refundStep(refundArgs, false))
		e.Steps[0].Requester = events.Requester{User: "A-18", Issuer: events.WebIssuer("dev")}
		s.add(e)
	}},
	{audit.RuleMemory, "changed a total", func(s *shop) {
		s.move(beta)
		s.epoch--
		s.by(alpha, events.TotalCounted{Handle: "dev", Key: events.RowKey("total")})
	}},
}

func TestACallIsJudgedByTheRulesOfItsFeatureLevel(t *testing.T) {
	for level, violations := range map[int]int{4: 0, 5: 1} {
		s := newShop()
		s.revision++
		revision := revisionOf(s.revision, "approve: [shop__refund]", `rules: [{tool: shop__refund, when: "int(args.eur) > 50", then: deny}]`)
		revision.Level = level
		s.put(revision)
		s.add(s.attempt("r", "m1", refundStep(`{"eur":9.5}`, false)))

		if got := s.check().Violations; len(got) != violations {
			t.Errorf("at level %d: %q", level, got)
		}
	}
}

// Every revision requires the approval. The steps of the attempt that had it are lost.
func TestTheResultOfAnApprovedCallMayBeReplayed(t *testing.T) {
	s := newShop()
	s.revise()
	step := refundStep(refundArgs, false)
	step.Replayed = true
	s.add(s.attempt("r", "m1", step))

	if got := s.check(); len(got.Violations) != 0 || len(got.Notes) == 0 {
		t.Errorf("the violations are %q, and the notes %q", got.Violations, got.Notes)
	}
}

func TestARepeatAfterADecisionNeedsNoApproval(t *testing.T) {
	for replayed, violations := range map[bool]int{true: 0, false: 1} {
		s := newShop()
		s.revise(noApproval...)
		s.revise()
		step := refundStep(refundArgs, false)
		step.Replayed = replayed
		s.add(s.attempt("r", "m1", step))

		if got := s.check().Violations; len(got) != violations {
			t.Errorf("replayed: %t; got %q", replayed, got)
		}
	}
}

// Each case ends with a step that has a result without an approval, in the work m2.
func TestWhatAStepWithoutAnApprovalMayHaveRepeated(t *testing.T) {
	denies := []string{"approve: [shop__refund]", over + `deny}]`}
	approved := func(s *shop) { s.release(); s.add(s.resume("r", refundArgs)) }
	required := func(s *shop) { s.revise() }
	madeFreely := func(s *shop) { s.add(s.attempt("r", "m1", refundStep(refundArgs, false))); s.revise() }

	for name, c := range map[string]struct {
		first             []string // replacements in revision 1
		before            func(*shop)
		replayed          bool
		attempt           int
		violations, notes int
	}{
		"a replay of an approved call":         {nil, approved, true, 1, 0, 0},
		"an approved call that is made again":  {nil, approved, false, 1, 1, 0},
		"a replay of another work's free call": {noApproval, madeFreely, true, 1, 0, 1},
		"a replay that every revision denies":  {denies, func(*shop) {}, true, 1, 1, 0},
		"a retry that every revision denies":   {denies, func(*shop) {}, false, 2, 1, 0},
		"a retry of a call that was free":      {noApproval, required, false, 2, 0, 1},
		"a retry that always needed approval":  {nil, required, false, 2, 1, 0},
	} {
		s := newShop(c.first...)
		c.before(s)
		notes := len(s.check().Notes)

		step := refundStep(refundArgs, false)
		step.Replayed = c.replayed
		s.add(with(s.attempt("r2", "m2", step), func(e *events.TurnRecorded) { e.Attempt = c.attempt }))
		if got := s.check(); len(got.Violations) != c.violations || len(got.Notes)-notes != c.notes {
			t.Errorf("%s: the violations are %q, and the notes %q", name, got.Violations, got.Notes)
		}
	}
}
