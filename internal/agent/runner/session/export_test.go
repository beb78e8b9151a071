package session

import (
	"io"
	"os"
)

// Unpack applies a layer to a conversation's folder.
func Unpack(root *os.Root, layer io.Reader) error {
	return tree{root: root}.unpack(layer, map[string]bool{})
}

// Ignores reports whether a .gitignore at the top names a file or folder itself.
func Ignores(gitignore, name string, isDir bool) bool {
	return ignoreRules(nil).with(workDir, gitignore).ignores(workDir+"/"+name, isDir)
}

// Renewed returns a login with the newer tokens of another.
func Renewed(login, other []byte) (_ []byte, changed bool) { return renewed(login, other, tokensDepth) }
