package isolation_test

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	os.Exit(m.Run())
}

func nodeWith(cfg nodeconfig.Config, roles ...company.Role) isolation.Node {
	return isolation.Node{Config: cfg, Company: func() company.Company { return company.Company{Roles: roles} }}
}

// userMachine makes a home folder with a node's project in it, and works there. Each file contains its own path.
func userMachine(t testing.TB, dir string) (home string, files []string) {
	home = dir + "/home"
	files = strings.Fields(`.ssh/key .npmrc .cargo/credentials .cargo/bin/cargo .pyenv/versions/python notes/todo extra/prices elsewhere/agent.py elsewhere/other.py
		envs/a/pyvenv.cfg envs/a/lib/package envs/b/pyvenv.cfg envs/b/lib/package web/bot/index.js web/node_modules/package web/.env
		project/prices project/data/token project/backup.tar project/fleet/ca.key project/fleet/public project/mine/agent.py project/mine/lib.py
		project/payroll/salaries`)
	for _, file := range files {
		if err := os.MkdirAll(home+"/"+file[:max(0, strings.LastIndex(file, "/"))], 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(home+"/"+file, []byte(file+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	const setup = `mkdir envs/a/bin envs/b/bin work; ln -s /bin/sh envs/a/bin/python; ln -s /bin/sh envs/b/bin/python
		printf '#!%s/envs/b/bin/python\n' "$PWD" >elsewhere/tool; ln -s ../.ssh/key work/planted.py; printf '#!%s/.ssh/key\n' "$PWD" >work/script
		chmod go= project/backup.tar project/fleet project/mine`
	cmd := exec.Command("sh", "-ec", setup)
	cmd.Dir = home
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v", out, err)
	}

	t.Setenv("HOME", home)
	t.Setenv("PATH", home+"/.cargo/bin:/usr/bin:/bin")
	t.Chdir(home + "/project")

	return home, files
}

// withoutBubblewrap leaves the machine only Landlock.
func withoutBubblewrap(t testing.TB, dir string) {
	if err := os.WriteFile(dir+"/bwrap", []byte("#!/bin/sh\nexit 1"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// run runs a script, and calls meanwhile before the script's input ends.
func run(t testing.TB, c *subprocess.Confinement, script string, meanwhile func()) []string {
	var out bytes.Buffer
	p := subprocess.Program{Command: []string{"sh", "-c", script}, Confined: c, Stdout: &out, Mark: subprocess.Mark{DataDir: "d", Incarnation: "i"}, Of: "seat"}
	child, err := p.Start()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.AwaitStart(t.Context()); err != nil {
		t.Fatal(err)
	}

	meanwhile()
	child.Hush()
	<-child.Gone
	if err := child.End(t.Context(), subprocess.Farewell{Polite: true}); err != nil {
		t.Fatal(err)
	}

	return strings.Fields(out.String())
}

func TestWhatAProgramReadsBelowTheHomeFolder(t *testing.T) {
	const always = ".cargo/bin/cargo .pyenv/versions/python"
	for name, c := range map[string]struct {
		args, show, workdir, data string // ~ is the home folder
		published                 bool
		dir, want                 string
	}{
		"nothing named":             {want: "project/prices"},
		"a script":                  {args: "~/elsewhere/agent.py", want: "project/prices elsewhere/agent.py"},
		"a flag's value":            {args: "--prices=~/extra", want: "project/prices extra/prices"},
		"a virtual environment":     {args: "~/envs/a/bin/python", want: "project/prices envs/a/pyvenv.cfg envs/a/lib/package"},
		"a script's interpreter":    {args: "~/elsewhere/tool", want: "project/prices envs/b/pyvenv.cfg envs/b/lib/package"},
		"Node.js":                   {args: "~/web/bot/index.js", want: "project/prices web/bot/index.js web/node_modules/package"},
		"a private folder":          {args: "mine/agent.py", want: "project/prices project/mine/agent.py project/mine/lib.py"},
		"the node's files and home": {args: "data/token ~ ..", want: "project/prices"},
		"what a program planted":    {args: "~/work/planted.py ~/work/script", show: "~/work/planted.py", want: "project/prices"},
		"confine.show":              {show: "~/extra backup.tar fleet/public data", want: "project/prices extra/prices project/backup.tar project/fleet/public"},
		"another role's dir, shown": {show: "payroll", want: "project/prices project/payroll/salaries"},
		"its own role's dir":        {dir: "/project/payroll", want: "project/prices project/payroll/salaries"},
		"that, if it is published":  {dir: "/project/payroll", published: true},
		"the data in home":          {data: "~", workdir: "~", args: "project/prices", show: "~/notes"},
		"published":                 {published: true},
		"started in home":           {workdir: "~", args: "elsewhere/agent.py", want: "elsewhere/agent.py"},
	} {
		for _, mechanism := range []string{"bubblewrap", "Landlock"} {
			t.Run(name+" with "+mechanism, func(t *testing.T) {
				dir := isolationtest.Dir(t)
				home, files := userMachine(t, dir)
				if mechanism == "Landlock" {
					withoutBubblewrap(t, dir)
				}
				if err := subprocess.CanConfine(nil); err != nil {
					t.Skip(err)
				}

				words := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, "~", home)) }
				for _, workdir := range words(c.workdir) {
					t.Chdir(workdir)
				}
				cfg := nodeconfig.Config{DataDir: words(cmp.Or(c.data, "~/project/data"))[0], Confine: nodeconfig.ConfineSection{Show: words(c.show)}}
				seat := nodeWith(cfg, company.Role{Dir: home + "/work"}, company.Role{Dir: home + "/project/payroll"}).Role(company.Role{Dir: home + c.dir})
				confined := seat.Confine(isolation.Program{Command: append([]string{"sh"}, words(c.args)...), InWorkdir: true, Published: c.published})

				got := run(t, confined, "cd "+home+"; cat "+strings.Join(files, " "), func() {})
				if want := strings.Fields(always + " " + c.want); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
					t.Errorf("it read %q, want %q", got, want)
				}
			})
		}
	}
}

func TestABackupThatIsWrittenLaterStaysHidden(t *testing.T) {
	for _, mechanism := range []string{"bubblewrap", "Landlock"} {
		t.Run(mechanism, func(t *testing.T) {
			dir := isolationtest.Dir(t)
			home, _ := userMachine(t, dir)
			if mechanism == "Landlock" {
				withoutBubblewrap(t, dir)
			}
			if err := subprocess.CanConfine(nil); err != nil {
				t.Skip(err)
			}

			t.Chdir(home + "/extra") // has nothing hidden
			confined := nodeWith(nodeconfig.Config{}).Role(company.Role{}).Confine(isolation.Program{Command: []string{"sh"}})
			got := run(t, confined, "read -r _; cat prices later.tar", func() { isolationtest.Write(t, ".", map[string]string{"later.tar": "backup"}) })
			if !slices.Equal(got, []string{"extra/prices"}) {
				t.Errorf("it read %q", got)
			}

			for i := range subprocess.MaxFrozen {
				isolationtest.Write(t, ".", map[string]string{strconv.Itoa(i): ""})
			}
			confined = nodeWith(nodeconfig.Config{}).Role(company.Role{}).Confine(isolation.Program{Command: []string{"sh", "prices"}, InWorkdir: true})
			got = run(t, confined, "read -r _; cat prices last.tar", func() { isolationtest.Write(t, ".", map[string]string{"last.tar": "backup"}) })
			if !slices.Equal(got, []string{"extra/prices"}) {
				t.Errorf("in a large folder, it read %q", got)
			}
		})
	}
}

func TestAProgramCannotOpenAPrivateEntryForTheNext(t *testing.T) {
	for _, mechanism := range []string{"bubblewrap", "Landlock"} {
		t.Run(mechanism, func(t *testing.T) {
			dir := isolationtest.Dir(t)
			userMachine(t, dir)
			if mechanism == "Landlock" {
				withoutBubblewrap(t, dir)
			}
			if err := subprocess.CanConfine(nil); err != nil {
				t.Skip(err)
			}

			turn := func(script string) []string {
				node := nodeWith(nodeconfig.Config{DataDir: "data"}) // as after a restart
				node.SeatsDir = "data/seats"

				return run(t, node.Role(company.Role{}).Confine(isolation.Program{Command: []string{"sh"}}), script, func() {})
			}
			turn("chmod a+rx backup.tar fleet")
			if got := turn("cat prices backup.tar fleet/ca.key"); !slices.Equal(got, []string{"project/prices"}) {
				t.Errorf("it read %q", got)
			}

			if err := os.Remove("backup.tar"); err != nil {
				t.Fatal(err)
			}
			turn(":")
			if err := os.WriteFile("backup.tar", []byte("public"), 0o644); err != nil {
				t.Fatal(err)
			}
			if got := turn("cat backup.tar"); !slices.Equal(got, []string{"public"}) {
				t.Errorf("of a new file with the old name, it read %q", got)
			}
		})
	}
}

func TestAWorkingDirectoryThatCannotBeListedStaysHidden(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root can list every folder")
	}

	dir, _ := subprocess.Resolve(t.TempDir())
	t.Chdir(dir)
	if err := os.Chmod(dir, 0o300); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod(dir, 0o700)

	c := nodeWith(nodeconfig.Config{}).Role(company.Role{}).Confine(isolation.Program{Command: []string{"sh"}})
	if slices.Contains(c.Shown, dir) || !slices.Contains(c.Private, dir) {
		t.Errorf("it is shown %q, and %q are private", c.Shown, c.Private)
	}
}

// The home folder in /etc/passwd is hidden also if HOME is another. Shims on PATH, such as pyenv's, still lead there.
func TestToolchainsShowInBothHomeFolders(t *testing.T) {
	shown := isolation.Toolchains("/srv/node", "/srv/node", "/home/ada")
	for _, want := range []string{"/srv/node/.pyenv", "/home/ada/.pyenv"} {
		if !slices.Contains(shown, want) {
			t.Errorf("%s does not show", want)
		}
	}
}

func TestWhoIsIsolated(t *testing.T) {
	if err := subprocess.CanConfine(nil); err != nil {
		t.Skip(err)
	}

	for _, c := range []struct {
		except string
		role   company.Role
		want   bool
	}{
		{"", company.Role{Handle: "a"}, true},
		{"b", company.Role{Handle: "a"}, true},
		{"a", company.Role{Handle: "a"}, false},
		{"*", company.Role{Handle: "a"}, false},
		{"*", company.Role{Handle: "a", Confine: true}, true},
		{"a", company.Role{Handle: "a", Network: &events.NetworkSpec{}}, true},
	} {
		node := nodeWith(nodeconfig.Config{Confine: nodeconfig.ConfineSection{Except: strings.Fields(c.except)}})
		spec := events.SandboxSpec{Confine: c.role.Confine, Network: c.role.Network}
		for _, seat := range []isolation.Seat{node.Role(c.role), node.Sandbox("a", spec)} {
			if got, err := seat.Isolates([]string{"sh"}, nil); err != nil || got != c.want {
				t.Errorf("%+v: got %t, %v", c, got, err)
			}
		}
	}
}

func TestRegistriesArePassedOnWithoutTokens(t *testing.T) {
	home := t.TempDir()
	isolationtest.Write(t, home, map[string]string{
		".npmrc":               "//npm.example/:_authToken=secret\r\n@team:registry=https://other.example\r\nregistry = https://npm.example/r/\r\n",
		".config/pip/pip.conf": "[global]\nindex-url = https://ada:secret@pip.example/simple\n",
	})
	t.Setenv("HOME", home)
	for _, name := range strings.Fields("npm_config_registry NPM_CONFIG_REGISTRY PIP_INDEX_URL UV_DEFAULT_INDEX") {
		t.Setenv(name, "")
	}
	t.Setenv("UV_INDEX_URL", "https://secret@uv.example/simple?token=secret")

	want := []string{"npm_config_registry=https://npm.example/r/", "PIP_INDEX_URL=https://pip.example/simple", "UV_DEFAULT_INDEX=https://uv.example/simple"}
	if got := (isolation.Seat{}).ServerVariables(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	published := nodeWith(nodeconfig.Config{}).Sandbox("dev", events.SandboxSpec{Repository: &events.RepositorySpec{}})
	if got := published.Variables(); len(got) > 0 { // the path of an address can be a token too
		t.Errorf("a sandbox whose output is published gets %q", got)
	}
}

// BenchmarkStart starts `true` under a keeper that is reused, as a turn does.
func BenchmarkStart(b *testing.B) {
	for _, mechanism := range []string{"none", "bubblewrap", "Landlock"} {
		b.Run(mechanism, func(b *testing.B) {
			dir := b.TempDir()
			home, _ := userMachine(b, dir)
			if mechanism == "Landlock" {
				withoutBubblewrap(b, dir)
			}

			started := &subprocess.Started{}
			done := make(chan error)
			go func() { done <- started.ReuseKeepers(b.Context()) }()
			b.Cleanup(func() { <-done })

			seat := nodeWith(nodeconfig.Config{DataDir: home + "/project/data"}).Role(company.Role{})
			for b.Loop() {
				p := subprocess.Program{Command: []string{"true"}, Mark: subprocess.Mark{DataDir: "d", Incarnation: "i", Started: started}, Of: "seat"}
				if mechanism != "none" {
					p.Confined = seat.Confine(isolation.Program{Command: p.Command, Own: []string{home + "/work"}, InWorkdir: true})
				}

				child, err := p.Start()
				if err != nil {
					b.Fatal(err)
				}
				<-child.Gone
				if err := child.End(b.Context(), subprocess.Farewell{Polite: true}); err != nil || !child.Exit().Good() {
					b.Fatal(err, child.LastWords())
				}
			}
		})
	}
}
