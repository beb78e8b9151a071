package subprocess_test

import (
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestPrivateFolderShowsOnlyWhatIsNamed(t *testing.T) {
	dir := confinable(t, map[string]string{
		"home/key": "key ", "home/bin/tool": "tool ", "home/bin/linked": "-> ../key", "home/share/notes": "notes ", "home/self": "-> .",
		"home/lib/code": "code ", "home/lib/token": "token ", "home/lib/node/env": "env ", "home/current": "-> lib",
		"home/vault/bin/get": "get ", "home/data": "-> ../disk", "disk/work/": "", "alias": "-> home",
	})
	const readAll = "cat home/key home/bin/* home/share/notes home/current/code home/lib/token home/lib/node/env home/vault/bin/get"
	for name, c := range map[string]struct{ shown, script, want string }{
		"nothing":                   {"", readAll, ""},
		"a folder with a link":      {"home/bin", readAll, "tool"},
		"a file":                    {"home/share/notes", readAll, "notes"},
		"around what is hidden":     {"home/current", readAll, "code"},
		"inside what is hidden":     {"home/vault/bin home/lib/token", readAll, ""},
		"the folder itself":         {"home home/self alias home/lib/node", readAll, ""},
		"above it":                  {". home/..", readAll, ""},
		"what is missing":           {"home/none", "ls home", "data"},
		"through another folder":    {"home/share/../bin", "cat home/share/../bin/tool home/share/notes", "tool"},
		"it cannot be changed":      {"home/bin", "touch home/bin/new || touch home/new || echo refused", "refused"},
		"own folders behind a link": {"", "touch home/data/work/new && echo works", "works"},
	} {
		t.Run(name, func(t *testing.T) {
			confinement := subprocess.Confinement{
				Private: []string{dir + "/alias", dir + "/home/lib/node", "/", dir + "/none"}, Own: []string{dir + "/home/data/work"},
				Hidden: []string{dir + "/home/lib/token", dir + "/home/vault", dir + "/disk"}, Frozen: []string{dir, dir + "/home", dir + "/home/lib"},
			}
			for path := range strings.FieldsSeq(c.shown) {
				confinement.Shown = append(confinement.Shown, dir+"/"+path)
			}

			wantOutput(t, confined(t, confinement, nil, dir, c.script), c.want)
		})
	}
}

func TestTemporaryFolderCannotBeShown(t *testing.T) {
	dir := confinable(t, nil)
	file, err := os.CreateTemp("/tmp", "tenure-test-") // TMPDIR may be anywhere
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(file.Name())
	defer file.Close()

	wantOutput(t, confined(t, subprocess.Confinement{Shown: []string{"/tmp"}}, nil, dir, "ls "+file.Name()), "")
}

func TestPrivateFolderOfAnotherUser(t *testing.T) {
	if err := subprocess.CanSwitch(); err != nil {
		t.Skip(err)
	}
	dir := confinable(t, map[string]string{"open/key": "key ", "open/bin/tool": "tool ", "closed/bin/tool": "closed "})
	for name, mode := range map[string]os.FileMode{"closed": 0o700, "open/key": 0o644, "open/bin/tool": 0o644, "closed/bin/tool": 0o644} {
		if err := os.Chmod(dir+"/"+name, mode); err != nil {
			t.Fatal(err)
		}
	}

	c := subprocess.Confinement{Private: []string{dir + "/open", dir + "/closed", dir + "/closed/bin"}, Shown: []string{dir + "/open/bin", dir + "/closed/bin"}}
	wantOutput(t, confined(t, c, &subprocess.User{UID: 54321, GID: 54321}, dir, "cat open/key open/bin/tool closed/bin/tool"), "tool")
}
