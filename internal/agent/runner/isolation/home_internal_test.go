package isolation

import (
	"slices"
	"testing"
)

// The home folder in /etc/passwd is hidden also if HOME is another. Shims on PATH, such as pyenv's, still lead there.
func TestToolchainsShowInBothHomeFolders(t *testing.T) {
	shown := account{home: "/srv/node", homes: []string{"/srv/node", "/home/ada"}}.toolchains(nil)
	for _, want := range []string{"/srv/node/.pyenv", "/home/ada/.pyenv"} {
		if !slices.Contains(shown, want) {
			t.Errorf("%s does not show", want)
		}
	}
}
