package cases

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// maxPlainAnswer is the size in bytes above which an answer is written compressed. A long stream would else fill the file.
const maxPlainAnswer = 32 << 10

var errLacksSteps = errors.New("its record lacks steps: they were lost, have expired or were erased")

// Journaled reports whether any of the attempts had a journal.
func Journaled(attempts []steps.Attempt) bool {
	return slices.ContainsFunc(attempts, func(a steps.Attempt) bool {
		_, opened := a.Step(events.StepOpening)
		return opened
	})
}

// ExportRecord writes the last of a program's attempts at a mail, which are oldest first, as a file with one case.
func ExportRecord(name string, attempts []steps.Attempt) ([]byte, error) {
	last := attempts[len(attempts)-1]
	attempts, mail := atMailOf(last, attempts)
	if mail == nil {
		return nil, errLacksSteps
	}
	used, err := usedSteps(attempts)
	if err != nil {
		return nil, err
	}
	opening := Past{Steps: used}.steps(events.StepOpening)
	if len(opening) != 1 {
		return nil, errLacksSteps
	}
	if err := startsAlone(mail); err != nil {
		return nil, err
	}

	var w writer
	w.line("# A past turn. It has a customer's words and the model's reasoning: take care with whom you share this file.")
	w.line("cases:\n  - name: %s\n    record:", quote(name))
	w.line("      seat: %s\n      work_key: %s", quote(last.Handle), quote(last.WorkKey))
	w.line("      mail: %s\n      opening: %s\n      steps:", flow(mail), flow(opening[0].Output))
	suspended := false
	for _, s := range used {
		switch s.Kind {
		case events.StepAnswer:
			w.answer(s)
		case events.StepCall, events.StepValue:
			w.call(s, s.Final && !suspended)
			suspended = suspended || s.Final
		default:
		}
	}
	if !suspended {
		end, _ := last.End()
		w.line("      reply: %s", cmp.Or(flow(end.Output), "null"))
	}

	if _, err := Parse("the case", w.Bytes()); err != nil {
		return nil, fmt.Errorf("a cases file cannot hold it: %w", err)
	}

	return w.Bytes(), nil
}

// atMailOf returns last and the attempts that it goes on from, and their mail as the first of them had it. An id can be used
// again, so attempts at other mail are left out, and so are those before one that began anew.
func atMailOf(last steps.Attempt, all []steps.Attempt) (same []steps.Attempt, first json.RawMessage) {
	var mail runner.TriggerEvent
	s, _ := last.Step(events.StepMail)
	if json.Unmarshal(s.Input, &mail) != nil {
		return nil, nil
	}

	for _, a := range slices.Backward(all) {
		had, _ := a.Step(events.StepMail)
		if !mail.Repeats(had.Input) {
			continue
		}

		same = slices.Insert(same, 0, a)
		first = had.Input
		_, opened := a.Step(events.StepOpening)
		if _, resumed := a.Step(events.StepResumed); opened && !resumed {
			break
		}
	}

	return same, first
}

// usedSteps returns what the last attempt has got from the journal, and then its own steps.
func usedSteps(attempts []steps.Attempt) ([]events.TurnStep, error) {
	last := attempts[len(attempts)-1]
	end, ended := last.End()
	_, diverged := last.Step(events.StepDiverged)
	switch {
	case !ended:
		return nil, errors.New("it has not ended")
	case end.Outcome != "completed" && end.Outcome != "suspended":
		return nil, fmt.Errorf("its last attempt has the outcome %s; choose a turn that has finished its work", end.Outcome)
	case diverged:
		return nil, errors.New("its last attempt has diverged, so the record does not say which of the earlier steps it used")
	case last.Missing() > 0:
		return nil, errLacksSteps
	}

	used, err := inherited(attempts[:len(attempts)-1], last)
	if err != nil {
		return nil, err
	}
	for _, s := range last.Steps {
		isAnswer := s.Kind == events.StepAnswer
		switch {
		case isAnswer && s.Error != "", s.Kind == events.StepInstructions, s.Kind == events.StepOwnTool: // a case has none of them
		case s.Cut, s.Redacted, isAnswer && s.Body == nil:
			return nil, fmt.Errorf("its step %d (%s) was too long to record, or had a secret", s.Number, s.Kind)
		default:
			used = append(used, s)
		}
	}

	return used, nil
}

// inherited returns the steps that the journal of last began with, in their order, without those that last has made again.
func inherited(earlier []steps.Attempt, last steps.Attempt) (all []events.TurnStep, _ error) {
	resumed, is := last.Step(events.StepResumed)
	if !is {
		return nil, nil
	}

	recorded := journal.Fold(earlier, last.Owner.NodeID())
	if len(recorded) < resumed.Taken {
		return nil, errLacksSteps
	}

	for _, s := range last.Steps {
		delete(recorded, s.Digest)
	}
	for _, a := range slices.Backward(earlier) { // Fold keeps the newest step of a digest
		for _, s := range slices.Backward(a.Steps) {
			if kept, has := recorded[s.Digest]; has {
				all = append(all, kept)
				delete(recorded, s.Digest)
			}
		}
	}
	slices.Reverse(all)

	return all, nil
}

// startsAlone refuses a mail whose turn had more than the record keeps.
func startsAlone(mail json.RawMessage) error {
	var e runner.TriggerEvent
	if err := json.Unmarshal(mail, &e); err != nil {
		return fmt.Errorf("its mail cannot be read: %w", err)
	}

	data := members(e.Data)
	_, replied := data["reply"]
	switch isAnswer := e.Type == events.A2AMessage && (replied || data["failed"] != nil); {
	case isAnswer, e.Type == events.JobFinished:
		return errors.New("it goes on after a job or a question; choose the turn that began the work")
	case len(e.Attachments) > 0:
		return errors.New("its mail has files, which a case cannot hold")
	}

	return nil
}

// answer writes a request's digest and its answer. A comment says what that has, since a stream is hard to read.
func (w *writer) answer(s events.TurnStep) {
	w.line("        - request: %s", quote(s.Digest))
	if s.Text != "" {
		w.line("          # says %s", quote(shorten.FitRunes(s.Text, 200)))
	}
	if len(s.Input) > 0 {
		w.line("          # calls %s", shorten.FitRunes(flow(s.Input), 200))
	}

	answer, _ := journal.Unpack(s.Body) // else it is empty, and Parse refuses the file
	if block, exact := literal(string(answer), "            "); exact {
		w.line("          answer: %s", block)
	} else {
		w.line("          packed: %s", quote(base64.StdEncoding.EncodeToString(s.Body)))
	}
}

// literal returns a text as a block of YAML without its last line break, and whether that is read back as the same text.
func literal(text, indent string) (block string, exact bool) {
	unprintable := func(r rune) bool { return r != '\n' && !unicode.IsGraphic(r) }
	if len(text) > maxPlainAnswer || strings.ContainsFunc(text, unprintable) {
		return "", false
	}

	lines, endsLine := strings.CutSuffix(text, "\n")
	block = "|-"
	if endsLine {
		block = "|+"
	}
	for line := range strings.SplitSeq(lines, "\n") {
		block += "\n"
		if line != "" {
			block += indent + line
		}
	}

	root, _, ok := strictyaml.Parse("", []byte("- "+block+"\n- next\n"), MaxFile)
	if !ok {
		return "", false
	}
	back, _ := root.Texts(2)

	return block, len(back) == 2 && back[0] == text
}

func (w *writer) call(s events.TurnStep, suspends bool) {
	w.line("        - tool: %s", quote(s.Tool))
	if len(s.Input) > 0 {
		w.line("          args: %s", flow(s.Input))
	}
	if s.Error != "" {
		w.line("          error: %s", quote(s.Error))
	} else {
		w.line("          result: %s", cmp.Or(flow(s.Output), "null"))
	}
	if suspends {
		w.line("          suspends: true")
	}
}
