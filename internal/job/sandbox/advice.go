package sandbox

import (
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const strictAdvice = "confine: strict hides the home folder and the node's working directory. " +
	"If the command needs an interpreter, a package or another file from there, add its folder to sandbox.read."

// missingFile matches how the system, shells and common interpreters say that a file is not there.
var missingFile = lazy.Regexp(`(?i)no such file|: not found|command not found|executable file not found|ENOENT|MODULE_NOT_FOUND|` +
	`no module named|cannot find (module|GOROOT)|cannot load such file|can't (open|locate)|unable to access jarfile`)

// advice returns the lines for the log of a command that has failed with that exit code and output.
func (p launchPlan) advice(code int, output ...string) []string {
	const cannotRun, notFound = 126, 127 // as shells report it

	missesFile := code == cannotRun || code == notFound || slices.ContainsFunc(output, missingFile.MatchString)
	if !p.Ref.Spec.Strict || !missesFile {
		return p.Advice
	}

	return append([]string{strictAdvice}, p.Advice...)
}
