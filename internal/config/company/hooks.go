package company

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Limits of hooks.
const (
	maxHooks        = 256
	maxFilterPaths  = 64
	maxFilterValues = 256
	maxTemplate     = 1024
)

// The ways in which the sender of a webhook proves who it is.
const (
	VerifyGitHub   = "github"
	VerifyStandard = "standard"
	VerifyBearer   = "bearer"
	VerifyStripe   = "stripe"
	VerifyShopify  = "shopify"
	VerifyLinear   = "linear"
	VerifyGitLab   = "gitlab"
)

// Hook turns the deliveries of a webhook into mail for a seat. Its paths are dotted keys or indexes into the
// mail's data, {hook, event, body}.
type Hook struct {
	To           string
	Verify       string
	Secret       string              // its name on the nodes
	When         map[string][]string // every path must have one of its values
	Unless       map[string][]string // no path may have one of its values
	Conversation string              // a template with {path} placeholders
	PostTo       string              // the Slack channel that gets the reply; "" for none
}

var templatePath = lazy.Regexp(`\{[^{}]*\}`)

// ConversationOf fills in the template. It returns "" if lookup does not find a path, or finds a value that
// several customers could have.
func (h Hook) ConversationOf(lookup func(path string) (string, bool)) string {
	complete := true
	text := templatePath.ReplaceAllStringFunc(h.Conversation, func(found string) string {
		value, ok := lookup(strings.Trim(found, "{ }"))
		complete = complete && ok && events.Distinct(value)
		return value
	})
	if !complete {
		return ""
	}
	return text
}

func readHooks(n strictyaml.Place, c Company) map[string]Hook {
	names, values, _ := n.Entries(maxHooks)
	hooks := make(map[string]Hook, len(names))
	for i, name := range names {
		checkTriggerName(values[i], name)
		hooks[name] = readHook(values[i], c)
	}
	return hooks
}

func readHook(n strictyaml.Place, c Company) (h Hook) {
	fields, ok := n.Fields("to", "verify", "secret", "when", "unless", "conversation", "post_to")
	if !ok {
		return h
	}
	if at, ok := fields.Require("to", "write the handle of the seat that gets the deliveries"); ok {
		h.To = readRecipient(at, c)
	}
	const schemes = "write github, gitlab, linear, shopify, stripe, standard or bearer"
	if at, ok := fields.Require("verify", schemes); ok {
		known := []string{VerifyGitHub, VerifyGitLab, VerifyLinear, VerifyShopify, VerifyStripe, VerifyStandard, VerifyBearer}
		h.Verify, ok = at.Word(known...)
		if ok && !slices.Contains(known, h.Verify) {
			at.Refuse(strictyaml.Quote(h.Verify)+" is not a way to verify deliveries", schemes)
		}
	}
	h.Secret = requireSecretName(fields, "secret")
	if at, ok := fields.Get("when"); ok {
		h.When = readFilter(at)
	}
	if at, ok := fields.Get("unless"); ok {
		h.Unless = readFilter(at)
	}
	if at, ok := fields.Get("conversation"); ok {
		h.Conversation = readTemplate(at)
	}
	if at, ok := fields.Get("post_to"); ok {
		if role, known := c.Role(h.To); known {
			h.PostTo = readPostTo(at, role)
		}
	}
	return h
}

func readRecipient(n strictyaml.Place, c Company) string {
	handle, ok := n.Text()
	fix := "write the handle of an agent's role"
	switch role, known := c.Role(handle); {
	case !ok:
	case !known:
		if near := c.Nearest(handle, 1); len(near) == 1 {
			fix = "write " + near[0]
		}
		n.Refuse("the company has no seat "+strictyaml.Quote(handle), fix)
	case role.Kind != Agent:
		n.Refuse(handle+" is a human, who has no mailbox", fix)
	}
	return handle
}

const pathFix = "write event, hook, or a path into the body such as body.issue.labels.0.name"

func readFilter(n strictyaml.Place) map[string][]string {
	paths, lists, _ := n.Entries(maxFilterPaths)
	filter := make(map[string][]string, len(paths))
	for i, path := range paths {
		if err := checkPath(path); err != nil {
			lists[i].Refuse(fmt.Sprintf("%s is not a path: %v", strictyaml.Quote(path), err), pathFix)
		}
		values, ok := lists[i].Scalars(maxFilterValues)
		if ok && len(values) == 0 {
			lists[i].Refuse("lists no value, so nothing matches", "write the values, or remove the path")
		}
		filter[path] = values
	}
	return filter
}

func readTemplate(n strictyaml.Place) string {
	text, _ := n.Text()
	line(n, text, maxTemplate)
	if strings.ContainsAny(templatePath.ReplaceAllString(text, ""), "{}") {
		n.Refuse(strictyaml.Quote(text)+" has an unmatched brace", "write each path in one pair of braces, such as {body.issue.number}")
	}
	for _, found := range templatePath.FindAllString(text, -1) {
		if err := checkPath(strings.Trim(found, "{ }")); err != nil {
			n.Refuse(fmt.Sprintf("%s is not a path: %v", strictyaml.Quote(found), err), pathFix)
		}
	}
	return text
}

var bracketIndex = lazy.Regexp(`\[(\d+|\*)\]`)

// checkPath refuses paths that would silently match nothing.
func checkPath(path string) error {
	keys := strings.Split(path, ".")
	switch {
	case slices.Contains(keys, ""):
		return errors.New("it has an empty key")
	case bracketIndex.MatchString(path):
		return errors.New("an index follows a dot, without brackets")
	case keys[0] != "body" && path != "event" && path != "hook":
		return errors.New("a delivery has only hook, event and body")
	}
	return nil
}
