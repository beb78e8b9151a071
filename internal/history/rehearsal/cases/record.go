package cases

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const (
	maxSteps = 10_000
	// packedShare is how many bytes of a compressed answer count as one of maxExpanded. Only the compressed form is kept.
	packedShare = 16
	writeAgain  = "undo the edit, or write the case again with tenure turn show -o case"
)

var digestForm = lazy.Regexp(`^[0-9a-f]{64}$`)

// A Record is a past turn of a program with a journal.
type Record struct {
	Seat, WorkKey string
	Mail          runner.TriggerEvent
	Opening       runner.Opening
	Steps         []Step
	Reply         json.RawMessage // nil if a call suspends the turn
}

// A Step is a request to the model with its answer, or else a call with its result. A value of the program's own is the result of a
// call of the tool step.
type Step struct {
	Request string // the digest by which a journal finds the answer
	Answer  []byte // see journal.Pack

	Result
	Suspends bool // the call ends the turn

	Line int // in the file
}

// readRecordCase reads a case that has the key record.
func (p *parser) readRecordCase(n strictyaml.Place) Case {
	own, _ := n.Fields("name", "record", "notes")
	at, _ := own.Get("record")
	c := Case{Name: required(own, "name"), Record: &Record{}}
	fields, ok := at.Fields("seat", "work_key", "mail", "opening", "steps", "reply")
	if !ok {
		return c
	}

	r := c.Record
	r.Seat = required(fields, "seat")
	r.WorkKey = required(fields, "work_key")
	p.readInto(fields, "mail", &r.Mail)
	p.readInto(fields, "opening", &r.Opening)
	c.Turns = []Turn{{Say: outcome.Words(r.Mail.Data, "question")}}
	if len(r.Mail.Attachments) > 0 {
		at.Refuse("has a mail with files, which a case cannot hold", "choose a turn without files")
	}

	lines := map[string]int{}
	for _, one := range listed(fields, "steps", maxSteps) {
		s := p.readStep(one)
		if line, twice := lines[s.Request]; twice && s.Request != "" {
			one.Refuse(fmt.Sprintf("has the same request as the step in line %d", line), writeAgain)
		}
		lines[s.Request] = s.Line
		r.Steps = append(r.Steps, s)
	}

	suspends := slices.ContainsFunc(r.Steps, func(s Step) bool { return s.Suspends })
	switch reply, has := fields.Get("reply"); {
	case has && suspends:
		reply.Refuse("is never compared, since a call suspends the turn", "remove it")
	case has:
		r.Reply = p.readJSON(reply)
	case !suspends:
		at.Refuse("has no reply", writeAgain)
	}

	return c
}

// readInto reads a part of the turn line.
func (p *parser) readInto(fields strictyaml.Map, key string, part any) {
	n, ok := fields.Require(key, writeAgain)
	if !ok {
		return
	}
	if value := p.readJSON(n); value != nil && (members(value) == nil || !plainjson.UnmarshalKnown(value, part)) {
		n.Refuse("has a key or a value that a turn's "+key+" cannot have", writeAgain)
	}
}

func (p *parser) readStep(n strictyaml.Place) Step {
	s := Step{Line: n.Line()}
	if !hasKey(n, "request") {
		if fields, ok := n.Fields("tool", "args", "result", "error", "suspends"); ok {
			s.Result = p.readResult(n, fields)
			if suspends, ok := fields.Get("suspends"); ok {
				s.Suspends, _ = suspends.Bool()
			}
		}

		return s
	}

	fields, _ := n.Fields("request", "answer", "packed")
	if s.Request = required(fields, "request"); s.Request != "" && !digestForm.MatchString(s.Request) {
		n.Refuse("has a request that is not a digest", writeAgain)
	}

	packed, isPacked := fields.Get("packed")
	switch {
	case p.room < 0:
	case isPacked == hasKey(n, "answer"):
		n.Refuse("needs either answer or packed", writeAgain)
	case isPacked:
		s.Answer = p.readPacked(packed)
	default:
		answer := optional(fields, "answer")
		p.spend(n, len(answer))
		s.Answer = journal.Pack([]byte(answer))
	}

	return s
}

func (p *parser) readPacked(n strictyaml.Place) []byte {
	text, ok := n.Text()
	if !ok {
		return nil
	}

	var answer []byte
	packed, err := base64.StdEncoding.DecodeString(text)
	if err == nil {
		answer, err = journal.Unpack(packed)
	}
	if err != nil || len(answer) == 0 {
		n.Refuse("is not a compressed answer", writeAgain)
		p.spend(n, maxValue) // as in readJSON

		return nil
	}
	p.spend(n, len(packed)+len(answer)/packedShare)

	return packed
}

func hasKey(n strictyaml.Place, key string) bool {
	for name := range n.Children() {
		if name == key {
			return true
		}
	}

	return false
}
