package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Warnings returns what a document may say but probably does not mean.
// Warnings never keep a document from being applied.
func Warnings(name string, doc []byte) Problems {
	root, report, ok := strictyaml.Parse(name, doc, MaxDocument)
	if !ok {
		return nil
	}

	c := readCompany(root)
	warnOfExposure(root, c)
	warnOfSharedWrites(root, c)
	warnOfRisks(root, c)
	warnOfDiscardedWork(root, c)
	warnOfSchemas(root)
	warnOfArguments(root, c)
	suggestChat(root, c)
	root.EachText(warnOfPlaceholders)

	return report.Warnings()
}

// placesAt returns the values at a path of keys below n. A * matches every key of a map and every item of a list.
func placesAt(n strictyaml.Place, path ...string) (found []strictyaml.Place) {
	if len(path) == 0 {
		return []strictyaml.Place{n}
	}

	for key, child := range n.Children() {
		if path[0] == key || path[0] == "*" {
			found = append(found, placesAt(child, path[1:]...)...)
		}
	}
	return found
}

var (
	// expanded matches the paths of values in which people expect substitution.
	// Arguments are left out, since they are often shell scripts.
	expanded = lazy.Regexp(`\.(env|headers)\.|\.(url|dir)$`)
	// passedOn matches the paths of programs, their arguments and their environment.
	passedOn    = lazy.Regexp(`\.(exec|command|args|sandbox\.setup)\b|\.env\.`)
	inOperation = lazy.Regexp(`^servers\.[^.]+\.operations\b`)
	// placeholder matches the ways of shells, Compose, editors and CI systems to name a variable.
	placeholder = lazy.Regexp(`\$?\{\{[^{}]*\}\}|\$\{[^}]*\}?|\$?\{?\bsecrets?:[\w.-]+\}|\$secrets?:[\w.-]+|\$\(\w+\)|\$[A-Z_][A-Z0-9_]+`)
)

func warnOfPlaceholders(n strictyaml.Place, text string) {
	if inOperation.MatchString(n.Path()) { // a schema's keys and texts are the API's
		return
	}
	if strings.HasPrefix(text, "~/") && passedOn.MatchString(n.Path()) {
		n.Warn("~ is not replaced, since no shell reads this", "write the full path")
	}
	if !expanded.MatchString(n.Path()) {
		return
	}
	for _, found := range placeholder.FindAllString(text, -1) {
		if secretPattern.MatchString(found) || found == SeatDir && strings.HasPrefix(n.Path(), "servers.") {
			continue
		}
		n.Warn(strictyaml.Quote(found)+" is not replaced, and is passed on as written",
			"write the value, or ${secret:NAME} in env or headers with NAME listed in the role's secrets")
	}
}
