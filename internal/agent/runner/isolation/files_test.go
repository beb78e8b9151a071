package isolation_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func tree(t *testing.T, files map[string]string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	isolationtest.Write(t, dir, files)
	return dir
}

// wantHidden checks which of the files below dir are hidden, by themselves or with a folder.
func wantHidden(t *testing.T, c nodeconfig.Config, dir, hidden, shown string) {
	t.Helper()
	var targets []string
	for _, path := range isolation.Hidden(c) {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			targets = append(targets, target+"/")
		}
	}
	for names, want := range map[string]bool{hidden: true, shown: false} {
		for name := range strings.FieldsSeq(names) {
			if got := slices.ContainsFunc(targets, func(at string) bool { return strings.HasPrefix(filepath.Join(dir, name)+"/", at) }); got != want {
				t.Errorf("%s: hidden is %v", name, got)
			}
		}
	}
}

func TestWhatInitWroteIsHidden(t *testing.T) {
	dir := tree(t, map[string]string{"current": "-> fleet/a", "elsewhere/node.yaml": "-> ../fleet/a/node.yaml"})
	var servers []setup.Server
	for i, id := range []string{"a", "b", "c"} {
		servers = append(servers, setup.Server{ID: id, Host: "127.0.0.1", Port: 8420 + 10*i})
	}
	if _, err := setup.Init(dir+"/fleet", servers, nil, time.Now()); err != nil {
		t.Fatal(err)
	}
	isolationtest.Write(t, dir, map[string]string{"fleet/agents/support.py": "", "fleet/a/tokens.bak": "", "fleet/a/tokens.py": ""})
	for cwd, file := range map[string]string{"fleet/a": "node.yaml", "current": "../a/node.yaml", ".": "fleet/a/node.yaml", "elsewhere": "node.yaml", "fleet": dir + "/current/node.yaml"} {
		t.Run(cwd, func(t *testing.T) {
			t.Chdir(filepath.Join(dir, cwd))
			wantHidden(t, nodeconfig.Config{File: file}, dir+"/fleet",
				"admin.token ca.key servers.txt b/tokens c/node.key a/node.yaml a/tokens a/tokens.bak a/node.key", "ca.pem agents/support.py a/tokens.py a/company.yaml")
		})
	}
}

// For user, the how-to moves data_dir out of the folders that init wrote.
func TestOtherNodesDataIsHiddenWhereverItIs(t *testing.T) {
	dir := tree(t, map[string]string{
		"far/b/x": "", "data/a/ID": "", "data/c/ID": "", "data/c/LOCK": "", "data/shop/ID": "",
		"log/a.log": "", "log/a.log.1": "", "log/a.log-20261226.gz": "", "log/a.logic": "",
	})
	servers := []setup.Server{{ID: "a", Host: "127.0.0.1", Port: 8420}, {ID: "b", Host: "127.0.0.1", Port: 8430}, {ID: "c", Host: "127.0.0.1", Port: 8440}}
	if _, err := setup.Init(dir+"/fleet", servers, nil, time.Now()); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(dir + "/fleet/b/node.yaml")
	if err != nil {
		t.Fatal(err)
	}
	moved := regexp.MustCompile(`(?m)^data_dir:.*`).ReplaceAllString(string(file), "") + "\ndata_dir: ../../far/b\n"
	if err := os.WriteFile(dir+"/fleet/b/node.yaml", []byte(moved), 0o600); err != nil {
		t.Fatal(err)
	}
	c := nodeconfig.Config{File: dir + "/fleet/a/node.yaml", DataDir: dir + "/data/a"}
	c.Logging.File = dir + "/log/a.log"
	wantHidden(t, c, dir, "far/b data/c log/a.log.1 log/a.log-20261226.gz", "data/shop log/a.logic")
}

func TestOtherNodesAreHiddenOnlyInAFleet(t *testing.T) {
	dir := tree(t, map[string]string{
		"dev/fleet.json": "", "dev/node-1/node.yaml": "", "dev/node-2/node.yaml": "", "projects/fleet.json": "", "projects/a/node.yaml": "", "projects/b/node.yaml": "",
	})
	wantHidden(t, nodeconfig.Config{File: dir + "/dev/node-1/node.yaml"}, dir, "dev/fleet.json dev/node-2", "")
	wantHidden(t, nodeconfig.Config{File: dir + "/projects/a/node.yaml"}, dir, "projects/a/node.yaml", "projects/b projects/fleet.json")
}

func TestSecretsCommandIsHidden(t *testing.T) {
	dir := tree(t, map[string]string{"bin/get": "", "bin/python3": "", "get.py": "", "key": ""})
	t.Chdir(dir)
	t.Setenv("PATH", dir+"/bin:"+os.Getenv("PATH"))
	for command, hidden := range map[string]string{"get": "bin/get", "./bin/get --key=key": "bin/get key", "python3 get.py": "get.py", "/usr/bin/head key": "key"} {
		c := nodeconfig.Config{Secrets: nodeconfig.SecretsSection{Command: strings.Fields(command)}}
		wantHidden(t, c, dir, hidden, "bin/python3")
		wantHidden(t, c, "/", "", "usr/bin/head")
	}
}

func TestOperatorsNameMoreToHide(t *testing.T) {
	dir := tree(t, map[string]string{"backups/monday": "", "ada.token": "", "admin": "", "notes": ""})
	t.Chdir(dir)
	t.Setenv("TENURE_TOKEN_FILE", "admin")
	c, _, err := nodeconfig.Load("", []string{"HOME=" + dir}, map[string]string{"confine-hide": "~/backups,ada.token"})
	if err != nil {
		t.Fatal(err)
	}
	wantHidden(t, c, dir, "backups/monday ada.token admin", "notes")
}

func TestFoldersThatARoleCanChangeAreNotFrozen(t *testing.T) {
	dir := tree(t, map[string]string{"etc/tokens": "-> ../keys/v1", "keys/v1": "", "var/data/": "", "new/": "", "project/conf/key": ""})
	hidden := []string{dir + "/etc/tokens", dir + "/var/data", dir + "/new/later", dir + "/project/conf/key"}
	got := isolation.Frozen(hidden, []string{dir + "/project"})
	if want := []string{dir + "/etc", dir + "/keys", dir + "/new"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRisksOnThisNode(t *testing.T) {
	dir := tree(t, map[string]string{"project/node/": "", "link": "-> project", "tools/bin/": "", "work/": ""})
	t.Chdir(dir + "/project/node")
	t.Setenv("PATH", dir+"/tools/bin")
	vault := nodeconfig.SecretsSection{Command: []string{"get"}}
	for _, c := range []struct {
		role company.Role
		cfg  nodeconfig.Config
		want string
	}{
		{role: company.Role{Dir: dir + "/work"}},
		{role: company.Role{Dir: dir + "/project"}, cfg: nodeconfig.Config{Secrets: vault, Confine: nodeconfig.ConfineSection{Except: []string{"*"}}}},
		{role: company.Role{Dir: dir + "/link"}, want: "working directory"},
		{role: company.Role{User: "7", Dir: dir + "/tools"}, want: "PATH"},
		{role: company.Role{}, cfg: nodeconfig.Config{Secrets: vault}, want: "secrets.command"},
		{role: company.Role{}, cfg: nodeconfig.Config{Secrets: vault, Confine: nodeconfig.ConfineSection{Hide: []string{dir}}}},
		{role: company.Role{}, cfg: nodeconfig.Config{Confine: nodeconfig.ConfineSection{Hide: []string{"typo"}}}, want: "typo, which does not exist"},
	} {
		got := isolation.Risks(c.cfg, company.Company{Roles: []company.Role{c.role}})
		if len(got) != min(1, len(c.want)) || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("got %v, want %q", got, c.want)
		}
	}
}

func TestStoresAndTheirKeysAreHidden(t *testing.T) {
	dir := tree(t, map[string]string{"archive/a": "", "archive.key": "", "archive.key.pub": "", "backups/a": "", "s3.keys": ""})
	t.Chdir(dir)
	c := nodeconfig.Config{
		Archive: nodeconfig.ArchiveSection{Store: "archive", KeyFile: "archive.key"},
		Backup:  nodeconfig.BackupSection{Store: "backups/"},
		S3:      nodeconfig.S3Section{CredentialsFile: "s3.keys"},
	}
	wantHidden(t, c, dir, "archive archive.key backups s3.keys", "archive.key.pub")

	c.Backup.Store = "s3://backups"
	wantHidden(t, c, dir, "archive", "backups")
}
