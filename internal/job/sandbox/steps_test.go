package sandbox_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// stepSecret needs escapes in JSON. Its ends are found in any spelling of it.
const stepSecret = `QQQQ"and\more/ZZZZ`

// stepsIn reads a steps file, and checks what holds for each.
func stepsIn(t *testing.T, file []byte) (steps []events.TurnStep) {
	t.Helper()
	for line := range bytes.Lines(file) {
		var step events.TurnStep
		if err := json.Unmarshal(line, &step); err != nil || step.Number != len(steps)+1 || len(line) > 140<<10 {
			t.Fatalf("line %d has %d bytes: %v: %.200s", len(steps)+1, len(line), err, line)
		}
		if len(step.Input) > 0 && events.ValidData(step.Input) != nil {
			t.Fatalf("the input cannot be stored: %.200s", step.Input)
		}
		steps = append(steps, step)
	}

	return steps
}

func logSteps(t *testing.T, steps ...modelproxy.Step) ([]events.TurnStep, string) {
	t.Helper()
	var file bytes.Buffer
	synctest.Test(t, func(*testing.T) { // where a slow machine does not end the wait
		add, closeLog := sandbox.StepLog(&file, stepSecret)
		for _, step := range steps {
			add(step)
			synctest.Wait()
		}
		closeLog()
	})

	return stepsIn(t, file.Bytes()), file.String()
}

func quote(text string) string {
	data, _ := json.Marshal(text)
	return string(data)
}

// stepsWith returns a step for each place that a text can have.
func stepsWith(text string) []modelproxy.Step {
	input := json.RawMessage(`{"command":` + quote(text) + `}`)
	steps := []modelproxy.Step{{Result: text}}
	for _, s := range []events.TurnStep{{Model: text}, {Text: text}, {Error: text}, {Tool: text}, {CallID: text}, {Input: input}, {Input: []byte(quote(text))}} {
		steps = append(steps, modelproxy.Step{TurnStep: s})
	}
	for _, call := range []modelproxy.Call{{ID: text, Input: []byte("{}")}, {Tool: text, Input: []byte("{}")}, {Input: input}} {
		steps = append(steps, modelproxy.Step{Called: []modelproxy.Call{call}})
	}

	return steps
}

func TestStepsAreMaskedBeforeTheyAreCut(t *testing.T) {
	for _, spelled := range []string{stepSecret, quote(stepSecret), quote(quote(stepSecret))} {
		texts := []string{spelled}
		for shift := 0; shift < len(spelled); shift += 3 {
			texts = append(texts, strings.Repeat(".", shift)+strings.Repeat(spelled+" ", 2500))
		}

		for i, text := range texts {
			steps, file := logSteps(t, stepsWith(text)...)
			if strings.Contains(file, "QQ") || strings.Contains(file, "ZZ") {
				t.Fatalf("a part of %s is in the steps", spelled)
			}
			if slices.ContainsFunc(steps, func(s events.TurnStep) bool { return !s.Redacted || s.Cut != (i > 0) }) {
				t.Fatalf("a step is not marked as it should be: %.2000s", file)
			}
		}
	}
}

func TestStepsKeepBothEndsOfAValue(t *testing.T) {
	steps, _ := logSteps(t, modelproxy.Step{Result: "first" + strings.Repeat("é", 1<<20) + "last"}, modelproxy.Step{Result: strings.Repeat("x", 16<<10)})

	var output string
	json.Unmarshal(steps[0].Output, &output)
	hasEnds := strings.HasPrefix(output, "first") && strings.HasSuffix(output, "last")
	if !hasEnds || len(output) > 16<<10 || len(output) < 15<<10 {
		t.Errorf("kept %d bytes: %.50s", len(output), output)
	}
	if !steps[0].Cut || steps[1].Cut || steps[0].Redacted {
		t.Error("the steps are not marked as they should be")
	}
}

func TestStepsStayShortWithAnyCalls(t *testing.T) {
	wide := strings.Repeat("\x01", 17<<10)
	deep := strings.Repeat("[", events.MaxLevels) + strings.Repeat("]", events.MaxLevels)
	for count, whole := range map[int]bool{1: true, 3: true, 30: true, 5000: false} {
		step := modelproxy.Step{TurnStep: events.TurnStep{Text: wide, Error: wide, Model: wide, Calls: count + 2}}
		step.Called = []modelproxy.Call{{Input: []byte(`{"command":"ls"}`)}, {Input: []byte(deep)}}
		step.Called = append(step.Called, slices.Repeat([]modelproxy.Call{{ID: wide, Tool: wide, Input: []byte(quote(wide))}}, count)...)
		steps, _ := logSteps(t, step)

		var list []modelproxy.Call
		if err := json.Unmarshal(steps[0].Input, &list); err != nil || string(list[0].Input) != `{"command":"ls"}` {
			t.Fatalf("%d calls: %v: %.200s", count, err, steps[0].Input)
		}
		if (len(list) == steps[0].Calls) != whole || !steps[0].Cut {
			t.Errorf("%d of %d calls are listed", len(list), steps[0].Calls)
		}
	}
}

func TestStepsEndWithAGapAtTheLimit(t *testing.T) {
	steps, file := logSteps(t, slices.Repeat([]modelproxy.Step{{Result: strings.Repeat("x", 16<<10)}}, 1100)...)

	gap := slices.IndexFunc(steps, func(s events.TurnStep) bool { return s.Kind == events.StepGap })
	if gap != len(steps)-1 || len(file) > 16<<20 || len(file) < 16<<20-32<<10 {
		t.Errorf("%d bytes, with the gap at %d of %d", len(file), gap, len(steps))
	}
}

// A stepDisk takes room more bytes. It hangs until free is closed.
type stepDisk struct {
	bytes.Buffer
	room int
	free chan struct{}
}

func (d *stepDisk) Write(p []byte) (int, error) {
	<-d.free
	n := min(len(p), d.room)
	d.room -= n
	d.Buffer.Write(p[:n])
	if n < len(p) {
		return n, syscall.ENOSPC
	}

	return n, nil
}

func stepSaying(text string) modelproxy.Step {
	return modelproxy.Step{TurnStep: events.TurnStep{Kind: events.StepAnswer, Text: text}}
}

func TestStepsGoOnAfterAFullDisk(t *testing.T) {
	for later, want := range map[int]string{0: "0 gap", 2: "0 gap later later"} {
		synctest.Test(t, func(t *testing.T) {
			disk := &stepDisk{room: 20, free: make(chan struct{})}
			close(disk.free)
			add, closeLog := sandbox.StepLog(disk)
			for i := range 5 {
				add(stepSaying(fmt.Sprint(i)))
			}

			synctest.Wait()
			disk.room = 1 << 20
			for range later {
				add(stepSaying("later"))
			}
			closeLog()

			var got []string
			for _, s := range stepsIn(t, disk.Bytes()) {
				got = append(got, map[events.StepKind]string{events.StepAnswer: s.Text, events.StepGap: "gap"}[s.Kind])
			}
			if strings.Join(got, " ") != want {
				t.Errorf("got %q, want %s", got, want)
			}
		})
	}
}

func TestStepsWaitForNoHungDisk(t *testing.T) {
	for text, kept := range map[string]int{"short": 4096, strings.Repeat("x", 4<<20): 8} {
		synctest.Test(t, func(t *testing.T) {
			disk := &stepDisk{room: 1 << 30, free: make(chan struct{})}
			add, closeLog := sandbox.StepLog(disk)
			add(stepSaying("first"))
			synctest.Wait()

			for range kept + 100 {
				add(stepSaying(text))
			}
			closeLog()

			close(disk.free)
			synctest.Wait()
			if steps := stepsIn(t, disk.Bytes()); len(steps) != kept+2 || steps[kept+1].Kind != events.StepGap {
				t.Errorf("got %d steps, want %d and a gap", len(steps), kept+1)
			}
		})
	}
}

func TestStepsAreCompleteWhenTheLaunchHasEnded(t *testing.T) {
	n, ref := asking(t, `ask; ask; ask; ask`)
	pollUntil(t, n, ref, ended)

	chunk, err := n.Read(t.Context(), ref, sandbox.StepsFile, 0)
	steps := stepsIn(t, chunk.Data)
	if err != nil || len(steps) != 4 {
		t.Fatalf("got %s, %v", chunk.Data, err)
	}
	if steps[2].Usage.Input != 100 || steps[2].Model != "cheap" || !strings.Contains(steps[3].Error, "status 402") {
		t.Errorf("got %s", chunk.Data)
	}
}

// FuzzStepLines: any text in any place gives a line that can be stored, without the secret.
func FuzzStepLines(f *testing.F) {
	f.Add("a\xff\x00", "\\", uint16(9000))
	f.Fuzz(func(t *testing.T, before, after string, times uint16) {
		if strings.Contains(before+after+before, "QQQQ") || (len(before)+len(after))*int(times) > 1<<17 {
			t.Skip()
		}

		text := strings.Repeat(before, int(times)) + " " + stepSecret + " " + strings.Repeat(after, int(times))
		if _, file := logSteps(t, stepsWith(text)...); strings.Contains(file, `QQQQ\`) {
			t.Errorf("got %.2000s", file)
		}
	})
}
