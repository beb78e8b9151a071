package chatstyle

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/toolresult"
)

const noOutput = "The call was made, and returned nothing."

// resultText returns a stored result as the model reads it: without MCP's envelope, which built-in tools never have.
func resultText(tool, stored string) string {
	if why, refused := strings.CutPrefix(stored, "error: "+tool+" refused: "); refused { // a model tries again after an error
		return "Not done: " + why
	}
	if !strings.Contains(tool, "__") {
		return stored
	}
	result, notes := []byte(stored), ""
	if strings.HasSuffix(stored, "}") { // nearly always, it is whole and has no notes
		if text, ok := toolresult.Text(result); ok {
			return cmp.Or(text, noOutput)
		}
	}
	var first json.RawMessage
	if d := json.NewDecoder(strings.NewReader(stored)); d.Decode(&first) == nil {
		result, notes = first, stored[d.InputOffset():] // about images that were dropped
	} else if mended, ok := mend(stored); ok {
		result = mended
	}
	text, ok := toolresult.Text(result)
	if !ok {
		return stored
	}
	return cmp.Or(text, noOutput) + notes
}

func callText(tool string, args json.RawMessage) string {
	if len(args) == 0 {
		return name(tool)
	}
	return name(tool) + " " + oneLine(args)
}

func (p pastCall) line() string {
	text, _ := p.result()
	return callText(p.Tool, p.Args) + ": " + quote(text)
}

// result returns what the model would have read if it had made the call itself.
func (p pastCall) result() (string, []llm.Image) {
	switch events.JobOutcome(p.Outcome) { // calls and jobs have the same words for these
	case events.JobMade:
		if len(p.Value) == 0 {
			return "The call was made, but its result is not kept.", nil
		}
		stored, images := toolresult.SplitBinary(unwrapped(p.Value))
		return resultText(p.Tool, stored), images
	case events.JobDenied:
		return because("Not done: the request was denied.", p.Why), nil
	case events.JobFailed:
		return "error: " + p.Why, nil
	default:
		return because("It is not known whether this call was made. Find that out before you repeat it.", p.Why), nil
	}
}

func because(sentence, why string) string {
	if why == "" {
		return sentence
	}
	return sentence + " The reason: " + why
}

// outcome is the data of the mail with which a job resumes its work; see docs/reference/jobs.md.
type outcome struct {
	pastCall
	Job           string `json:"-"`
	Kind          events.JobKind
	RequestedArgs json.RawMessage `json:"requested_args"`
	Result, Note  string
	ExitCode      *int `json:"exit_code"`
	Question      string
	Reply         string
	Answers       []answer
	Joined        struct {
		Events []mail
		Calls  []pastCall
	}
	files []events.Attachment
}

// answer is what became of one question of ask_all.
type answer struct {
	To, Question, Failed string
	Reply                json.RawMessage
	Cut                  bool
}

func (a answer) line() string {
	switch {
	case a.Failed != "":
		return name(a.To) + " has not answered: " + quote(a.Failed)
	case a.Cut:
		return name(a.To) + " answers, cut short: " + oneLine(a.Reply)
	}

	return name(a.To) + " answers: " + oneLine(a.Reply)
}

func readOutcome(m mail) outcome {
	o := outcome{Job: strings.TrimSuffix(m.ID, ".finished"), files: m.Attachments}
	_ = json.Unmarshal(unwrapped(m.Data), &o) // of data that was cut, Outcome may be unknown
	return o
}

// subject says what the job was for.
func (o outcome) subject() string {
	switch {
	case o.Tool != "":
		return "Your earlier call " + callText(o.Tool, o.Args)
	case o.Kind == events.JobQuestion:
		return "Your question" + about(o.Question)
	case o.Kind == events.JobConversation:
		return "The request for a person"
	case o.Kind == events.JobTimer:
		return "Your wait"
	case o.Kind == events.JobQuestions:
		return "Your call of ask_all"
	}
	return "Your earlier call"
}

// ChangedNote precedes the arguments that an approver has put in place of the agent's.
const ChangedNote = "The approver changed the arguments. Yours were not approved, but these: "

// remarks returns the lines of context that go with the result.
func (o outcome) remarks() (lines []string) {
	if len(o.RequestedArgs) > 0 { // a model that overlooked this would tell the customer what it had asked for
		lines = append(lines, ChangedNote+oneLine(o.Args))
	}
	if len(o.files) > 0 {
		lines = append(lines, "Files that came meanwhile: "+FileNames(o.files))
	}
	return lines
}

func (o outcome) text() string {
	text, _ := o.result()
	return text
}

// result returns the outcome as the result of the call that asked for the job.
func (o outcome) result() (string, []llm.Image) {
	switch {
	case o.Outcome == "": // what is left may be the arguments, which are no result
		return "It has ended, but its outcome is not kept.", nil
	case o.Kind == events.JobConversation, o.Outcome == string(events.JobDenied) && o.Note != "":
		return because(o.Note, o.Why), nil
	case o.Kind == events.JobApproval:
		return o.pastCall.result()
	case o.Kind == events.JobTimer && o.Outcome == string(events.JobDone):
		return "The wait is over.", nil
	case o.Kind == events.JobTimer:
		return "A person of your company has ended the wait early, and says: " + quote(o.Reply), nil
	case len(o.Answers) > 0:
		return strings.Join(list("The answers, in the order of your questions:", o.Answers, answer.line), "\n"), nil
	case o.Outcome == string(events.JobAnswered):
		return cmp.Or(strings.TrimSpace(o.Reply), "It was answered, but the answer is not kept."), nil
	case o.Kind == events.JobQuestion:
		return because("Nobody has answered.", o.Why), nil
	case o.Outcome == string(events.JobDone):
		return cmp.Or(strings.TrimSpace(o.Result), noOutput), nil
	}
	ended := "The task has ended as " + o.Outcome
	if o.ExitCode != nil {
		ended += fmt.Sprintf(", with the exit code %d", *o.ExitCode)
	}
	return strings.TrimSpace(because(ended+".", o.Why) + "\n" + o.Result), nil
}
