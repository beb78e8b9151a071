package sandbox

import "github.com/seat-tenure/tenure/internal/lib/subprocess"

// advice returns the lines for the log of a command that has failed with that exit code and output.
func (p launchPlan) advice(code int, output ...string) []string {
	const cannotRun, notFound = 126, 127 // as shells report it

	advice := subprocess.Advice(output...)
	if code == cannotRun || code == notFound {
		advice = subprocess.FileAdvice
	}
	if p.Confined == nil || advice == "" {
		return p.Advice
	}

	return append([]string{advice}, p.Advice...)
}
