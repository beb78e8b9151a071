package isolation

import (
	"cmp"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// account is what isolation needs to know of the node's user.
type account struct {
	home  string   // what ~ stands for; "" if the user has none
	homes []string // by $HOME and by /etc/passwd, without links; never the root
}

var listedHome = sync.OnceValue(func() string {
	if u, err := user.LookupId(strconv.Itoa(os.Geteuid())); err == nil { // a container's user often has no entry
		return u.HomeDir
	}

	return ""
})

func thisUser() account {
	a := account{home: cmp.Or(os.Getenv("HOME"), listedHome())}
	for _, dir := range []string{a.home, listedHome()} {
		if target := resolved(dir); target != "" && target != "/" {
			a.homes = append(a.homes, target)
		}
	}

	return a
}

// expand replaces the ~/ of paths. It leaves out those that have one if there is no home folder.
func (a account) expand(entries []string) (paths []string) {
	for _, entry := range entries {
		if rest, inHome := strings.CutPrefix(entry, "~/"); !inHome {
			paths = append(paths, entry)
		} else if a.home != "" {
			paths = append(paths, a.home+"/"+rest)
		}
	}

	return paths
}

// toolchains are the folders in which installers keep compilers and interpreters, and no credentials.
var toolchains = []string{
	"~/.nvm/versions", "~/.local/share/fnm", "~/.volta", "~/.bun/bin", "~/.deno/bin", "~/.local/share/pnpm",
	"~/.pyenv", "~/.local/share/uv/python", "~/.local/share/uv/tools", "~/.local/share/pipx", "~/.local/pipx", "~/.local/lib",
	"~/.rustup", "~/.rbenv", "~/.sdkman/candidates", "~/.asdf", "~/.tool-versions", "~/.local/share/mise", "~/.local/share/claude", "~/sdk",
}

// toolchainVariables lead a tool to its folder, which it would look for in the program's new HOME. Each is set if the
// second path exists.
var toolchainVariables = []struct{ name, dir, proof string }{
	{"PYTHONUSERBASE", "~/.local", "~/.local/lib"},
	{"RUSTUP_HOME", "~/.rustup", "~/.rustup"},
	{"VOLTA_HOME", "~/.volta", "~/.volta"},
	{"ASDF_DATA_DIR", "~/.asdf", "~/.asdf"},
	{"MISE_DATA_DIR", "~/.local/share/mise", "~/.local/share/mise"},
}

// toolchains returns what every program can read: the toolchains, the certificates, and the folders on PATH with what
// their programs load.
func (a account) toolchains(changeable []string) []string {
	paths := a.expand(toolchains)
	for _, home := range a.homes { // a node with a HOME of its own may still find its interpreters in the listed one
		paths = append(paths, account{home: home}.expand(toolchains)...)
	}
	for _, name := range subprocess.CertificateVariables {
		paths = append(paths, absolute([]string{os.Getenv(name)})...)
	}
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		if filepath.IsAbs(dir) { // any other means a folder of the program, not of the node
			paths = append(append(paths, dir), installation(dir, changeable)...)
		}
	}

	return paths
}

// installation returns what the programs in a folder load: their virtual environment, or else the lib beside their bin.
func installation(bin string, changeable []string) []string {
	prefix := filepath.Dir(filepath.Clean(bin))
	switch {
	case filepath.Base(bin) != "bin", slices.Contains([]string{"/", "/usr", "/usr/local", filepath.Clean(os.Getenv("HOME"))}, prefix):
		return nil
	case inAny(resolved(prefix), changeable):
		return nil
	case isFile(prefix+"/pyvenv.cfg") || isFile(prefix+"/conda-meta/history"):
		return []string{prefix}
	}

	return []string{prefix + "/lib"}
}

// javaScript matches the files for which Node.js looks for packages in the folders above.
var javaScript = lazy.Regexp(`\.[cm]?[jt]sx?$`)

// namedByCommand returns the files that a command names, with what they load. An argument counts only if it is a whole
// path, alone or as in --flag=path: a path inside a script is what the program wants, not what the operator gave it.
func namedByCommand(command []string, inWorkdir bool, changeable []string) (paths []string) {
	for i, word := range command {
		if i == 0 {
			word, _ = exec.LookPath(word)
		} else if _, value, ok := strings.Cut(word, "="); ok && strings.HasPrefix(word, "-") {
			word = value
		}
		if i > 0 && !inWorkdir && !filepath.IsAbs(word) {
			continue
		}

		for _, path := range absolute([]string{word}) {
			paths = append(paths, withImports(path, changeable)...)
			if !inAny(resolved(path), changeable) && isFile(path) {
				paths = append(paths, withImports(subprocess.Interpreter(path), changeable)...)
			}
		}
	}

	return paths
}

// withImports returns a path if something is there, and the virtual environment or node_modules that it uses.
func withImports(path string, changeable []string) []string {
	if !exists(path) || linkedIn(path, changeable) {
		return nil
	}

	target, links := subprocess.Resolve(path)
	paths := []string{path}
	for _, at := range append(links, target) {
		paths = append(paths, installation(filepath.Dir(at), changeable)...)
		if above, _, found := strings.Cut(at, "/node_modules/"); found {
			paths = append(paths, above+"/node_modules")
		}
	}
	for dir := filepath.Dir(target); javaScript.MatchString(target) && dir != "/"; dir = filepath.Dir(dir) {
		paths = append(paths, dir+"/node_modules", dir+"/package.json")
	}

	return slices.DeleteFunc(paths, func(path string) bool { return !exists(path) })
}

// LinkShown puts into a program's HOME a link to each path of confine.show that lies in the user's home folder, so that
// ~/.config/bot means to the program what it means to the user. What is there already stays, unless it is an empty folder.
func (s Seat) LinkShown(home string) {
	if s.node == nil || s.hasUser || len(s.node.Config.Confine.Show) == 0 { // with a user, the folders on the way would be the node's
		return
	}

	root, err := os.OpenRoot(home) // earlier programs may have put links there
	if err != nil {
		return // the program will say what it misses
	}
	defer func() { _ = root.Close() }()

	for _, path := range absolute(s.node.Config.Confine.Show) {
		name, err := filepath.Rel(thisUser().home, path)
		if err != nil || !filepath.IsLocal(name) || root.MkdirAll(filepath.Dir(name), 0o700) != nil {
			continue
		}
		if info, err := root.Lstat(name); err == nil && info.IsDir() {
			_ = root.Remove(name)
		}
		_ = root.Symlink(path, name)
	}
}
