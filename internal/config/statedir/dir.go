// Package statedir finds a user's own folder, with the data of `tenure dev` and the tokens
// that nodes leave for the commands of their user.
package statedir

import (
	"errors"
	"os"
	"path/filepath"
)

// Path is a path in the folder, $XDG_STATE_HOME/tenure. Nothing is made.
func Path(elements ...string) (string, error) {
	base := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(base) { // such a value counts as none, says the XDG specification
		home, err := os.UserHomeDir()
		if err != nil || !filepath.IsAbs(home) {
			return "", errors.New("neither XDG_STATE_HOME nor HOME names a folder")
		}
		base = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(append([]string{base, "tenure"}, elements...)...), nil
}
