// Package promptpatch replaces the prompt of a model seat in the text of a company document.
//
// Guaranteed: the bytes around the prompt stay as they are, and the patched document is returned only if it parses to
// the same company with exactly that prompt. No error quotes the document, so errors may be shown to people who may
// not read it.
package promptpatch

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/config/company"
)

var errUnreadable = errors.New("patch a prompt: the company document has problems")

// Patch returns the document, YAML or JSON, with another prompt for that seat. A prompt that is refused, or cannot be
// put into this document, is an error of the type company.Problems.
func Patch(document []byte, handle, prompt string) ([]byte, error) {
	if err := checkPrompt(prompt); err != nil {
		return nil, err
	}
	want, err := company.ParseApplied("", document)
	if err != nil {
		return nil, errUnreadable
	}
	index := slices.IndexFunc(want.Roles, func(r company.Role) bool { return r.Handle == handle })
	if index < 0 || len(want.Roles[index].Runner.Models()) == 0 {
		return nil, problem("is only for a seat with a model runner", "name such a seat")
	}
	old := want.Roles[index].Runner.Model.Prompt
	if old == prompt {
		return document, nil
	}
	want.Roles[index].Runner.Model.Prompt = prompt

	refused := problem("cannot be replaced in the company file as that is written", "ask an admin to change it there, and to write it in quotes after prompt:")
	at, found := findPrompt(string(document), index, old)
	if !found {
		return nil, refused
	}
	for _, patched := range at.spellings(prompt) {
		got, _ := company.ParseApplied("", []byte(patched)) // empty if the document has problems
		if reflect.DeepEqual(got, want) {
			return []byte(patched), nil
		}
		seat, _ := got.Role(handle)
		written := seat.Runner.Model.Prompt
		if written == prompt {
			refused = problem("is shared with another part of the company file, through a YAML anchor",
				"ask an admin to give this seat a prompt that nothing else refers to")
		}
	}
	return nil, refused
}

// checkPrompt refuses what the company's parser would refuse, whose problems may quote other parts of the document.
func checkPrompt(prompt string) error {
	switch length := utf8.RuneCountInString(prompt); {
	case !utf8.ValidString(prompt):
		return problem("is not UTF-8 text", "send it as UTF-8")
	case strings.TrimSpace(prompt) == "":
		return problem("is empty", "write what the agent is to do")
	case length > company.MaxPrompt:
		return problem(fmt.Sprintf("has %d characters; the limit is %d", length, company.MaxPrompt), "shorten it")
	}
	return nil
}

func problem(message, fix string) error {
	return company.Problems{{Path: "prompt", Message: message, Fix: fix}}
}
