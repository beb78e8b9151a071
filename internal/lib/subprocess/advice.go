package subprocess

import (
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// These match how the system, shells and common interpreters say that a file cannot be written or found, or a variable is not set.
var (
	readOnly    = lazy.Regexp(`(?i)read-?only (file system|database)|EROFS|unable to open database file|can(no|')t create`)
	missingFile = lazy.Regexp(`(?i)no such file|: not found|command not found|executable file not found|ENOENT|MODULE_NOT_FOUND|` +
		`no module named|cannot find (module|package|GOROOT)|cannot load such file|can(no|')t (open|locate)|unable to (open|access)|` +
		`permission denied|EACCES|FileNotFound`)
	missingVariable = lazy.Regexp(`KeyError: '[A-Z][A-Z0-9_]+'|[A-Z]_(KEY|TOKEN)\b|(?i:environment variable|unbound variable|parameter not set)`)
)

// FileAdvice is for a confined program that misses a file.
const FileAdvice = "the program is isolated: if it must read a file that the node hides, add that path to confine.show in the node file " +
	"(tenure dev: --confine-show); " + whereToWrite

const whereToWrite = "it can write temporary files to $TMPDIR, and lasting ones only if the role has a dir or the runner has session: conversation " +
	"(an MCP server: to its HOME or ${seat:dir})"

const variableAdvice = "the program is isolated, and gets few of the node's variables: pass others with the role's env and secrets; " +
	"it sees a private .env only if confine.show names it"

// Advice returns what to do about a confined program that has failed with this output, "" if its confinement does not
// seem to be the cause.
func Advice(output ...string) string {
	switch {
	case slices.ContainsFunc(output, readOnly.MatchString):
		return "the program is isolated: " + whereToWrite + "; confine.show only lets it read"
	case slices.ContainsFunc(output, missingFile.MatchString):
		return FileAdvice
	case slices.ContainsFunc(output, missingVariable.MatchString):
		return variableAdvice
	}

	return ""
}

// Advice is the function of that name for a program's last words, as a part of an error. Call it after End.
func (c *Child) Advice() string {
	if advice := Advice(c.LastWords()...); c.confined && advice != "" {
		return "; " + advice
	}

	return ""
}
