package company

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// CheckLevel returns a refusal with the code NEEDS_UPGRADE if a document uses something above the fleet's feature level.
// Other problems are left to Parse.
func CheckLevel(doc []byte, fleet int) error {
	check := levelCheck{fleet: fleet}
	_, err := parse(strictyaml.ParseApplied, "", doc, func(root strictyaml.Place) {
		check.walk(root, "", level.Base)
		check.findMissingConfine(root)
		check.findUndividedWeb(root)
		check.findNewTools(root)
	})
	if err != nil {
		return nil
	}
	const maxNamed = 5
	if more := len(check.found) - maxNamed; more > 0 {
		check.found = append(check.found[:maxNamed], fmt.Sprintf("%d more", more))
	}
	return level.Check(strings.Join(check.found, ", "), check.needs, fleet)
}

// levelCheck collects what a document uses above the fleet's level.
type levelCheck struct {
	fleet int
	needs int
	found []string
}

// walk checks n and all below it. pattern is n's path as package level spells it, such as roles[].env.*,
// and covered is the level of the nearest key on that path.
func (c *levelCheck) walk(n strictyaml.Place, pattern string, covered int) {
	_, anyKey := level.Declared(level.Key, pattern+".*")
	for key, child := range n.Children() {
		below := strings.TrimPrefix(pattern+"."+key, ".")
		switch needs := keyLevel(below, covered); {
		case anyKey:
			c.walk(child, pattern+".*", covered)
		case key == "":
			c.walk(child, pattern+"[]", covered)
		case needs > c.fleet:
			c.add(child, needs, "")
		default:
			c.walk(child, below, needs)
		}
	}
}

// findMissingConfine finds the keys that nodes below level 7 accept only beside confine.
func (c *levelCheck) findMissingConfine(root strictyaml.Place) {
	if c.fleet >= level.Seven {
		return
	}

	for _, role := range placesAt(root, "roles", "*") {
		confine := placesAt(role, "confine")
		isStrict := len(confine) > 0 && isWord(confine[0], strict)
		mayBeStrict := len(placesAt(role, "runner", "sandbox")) > 0
		read := placesAt(role, "sandbox", "read")
		network := placesAt(role, "network")

		switch {
		case len(read) > 0 && !mayBeStrict:
			c.add(read[0], level.Seven, "")
		case len(read) > 0 && !isStrict:
			c.add(read[0], level.Seven, "; until then, it works with confine: strict on the role")
		case len(network) > 0 && len(confine) == 0:
			c.add(network[0], level.Seven, "; until then, it works with confine: bwrap on the role")
		}
	}
}

// findUndividedWeb finds the web chats that nodes below level 7 refuse, because their role has a shared memory.
func (c *levelCheck) findUndividedWeb(root strictyaml.Place) {
	if c.fleet >= level.Seven {
		return
	}

	for _, role := range placesAt(root, "roles", "*") {
		web, scope := placesAt(role, "web"), placesAt(role, "memory", "scope")
		if len(web) > 0 && (len(scope) == 0 || isWord(scope[0], string(events.ScopeSeat))) {
			c.add(web[0], level.Seven, "; until then, it works with memory: {scope: sender} on the role")
		}
	}
}

// findNewTools finds the built-in tools that older nodes do not know, and so refuse in seat_tools.
func (c *levelCheck) findNewTools(root strictyaml.Place) {
	for _, chosen := range placesAt(root, "roles", "*", "seat_tools", "*") {
		for needs := max(c.fleet+1, level.Seven); needs <= level.Max; needs++ {
			if slices.ContainsFunc(level.Names(level.Tool, needs), func(name string) bool { return isWord(chosen, name) }) {
				c.add(chosen, needs, "")
			}
		}
	}
}

func (c *levelCheck) add(n strictyaml.Place, needs int, advice string) {
	c.needs = max(c.needs, needs)
	c.found = append(c.found, fmt.Sprintf("%s (line %d%s)", n.Path(), n.Line(), advice))
}

// keyLevel returns the level that a key needs. Above the base level, a key covers the undeclared ones below it.
func keyLevel(pattern string, covered int) int {
	if _, ok := level.Declared(level.Key, pattern); !ok && covered > level.Base {
		return covered
	}
	return level.Of(level.Key, pattern)
}
