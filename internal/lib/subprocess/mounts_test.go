package subprocess_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// confinable returns a folder with these files, see isolationtest.Write.
func confinable(t *testing.T, files map[string]string) string {
	t.Helper()
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Skip(err)
	}
	dir := isolationtest.Dir(t)
	isolationtest.Write(t, dir, files)
	return dir
}

// confined returns the command that runs a script in dir.
func confined(t *testing.T, c subprocess.Confinement, user *subprocess.User, dir, script string) *exec.Cmd {
	t.Helper()
	path, args, err := subprocess.WrapFor(c, "/bin/sh", []string{"sh", "-c", `cd "$0" || exit; exec 2>/dev/null; ` + script + "; true", dir}, user)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, args[1:]...)
	cmd.Dir, cmd.Stderr = "/", t.Output()
	if user != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user.UID, Gid: user.GID}}
	}
	return cmd
}

func wantOutput(t *testing.T, cmd *exec.Cmd, want string) {
	t.Helper()
	out, err := cmd.Output()
	if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestReadOnlyFilesStayAsTheyAre(t *testing.T) {
	for name, path := range map[string]string{
		"plain": "conf/real/company", "a link": "company", "a linked folder": "current/company", "dots after a link": "current/../real/company",
	} {
		t.Run(name, func(t *testing.T) {
			dir := confinable(t, map[string]string{
				"conf/real/company": "kept", "company": "-> conf/real/company", "current": "-> conf/real", "src/": "",
			})
			c := subprocess.Confinement{Own: []string{dir}, ReadOnly: []string{dir + "/" + path}}
			wantOutput(t, confined(t, c, nil, dir, `p=`+path+`; cat $p; echo; echo changed >$p; echo changed >src/new && cat src/new
				rm -f $p; cp src/new $p; mv conf/real conf/old; mv conf old; rm -f current company; mkdir -p conf/real current; cp src/new $p`), "kept changed")
			if got, err := os.ReadFile(dir + "/" + path); string(got) != "kept" {
				t.Errorf("the file has %q, %v", got, err)
			}
		})
	}
}

func TestLinkToWhatIsHiddenCannotBeRedirected(t *testing.T) {
	dir := confinable(t, map[string]string{"store/token": "secret", "project/data": "-> ../store", "project/empty/": ""})
	c := subprocess.Confinement{Own: []string{dir + "/project"}, Hidden: []string{dir + "/project/data"}}
	wantOutput(t, confined(t, c, nil, dir, "ln -sfn empty project/data; cat store/token"), "")
	wantOutput(t, confined(t, c, nil, dir, "cat store/token"), "")
}

func TestFrozenFolderHidesWhatComesLater(t *testing.T) {
	dir := confinable(t, map[string]string{"tokens": "old", "alias": "-> tokens", "agent.py": "code", "data/token": "secret", "data/work/": ""})
	c := subprocess.Confinement{
		Own: []string{dir + "/data/work"}, Hidden: []string{dir + "/tokens", dir + "/later", dir + "/data"}, Frozen: []string{dir, dir + "/data"},
	}
	cmd := confined(t, c, nil, dir, "echo up; read -r _; cat tokens alias later data/token agent.py; touch new && echo wrote; touch data/work/new && echo ' works'")
	in, _ := cmd.StdinPipe()
	pipe, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer in.Close()
	out := bufio.NewReader(pipe)
	if _, err := out.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	isolationtest.Write(t, dir, map[string]string{"renewed": "secret", "later": "secret"})
	if err := os.Rename(dir+"/renewed", dir+"/tokens"); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(in)
	if got, _ := io.ReadAll(out); string(got) != "code works\n" {
		t.Errorf("got %q", got)
	}
}

func TestUserIsConfinedBesideFoldersItCannotEnter(t *testing.T) {
	if err := subprocess.CanSwitch(); err != nil {
		t.Skip(err)
	}
	dir := confinable(t, map[string]string{"closed/state/token": "secret", "open/token": "secret", "open/note": "public"})
	for name, mode := range map[string]os.FileMode{"closed": 0o700, "open/token": 0o644, "open/note": 0o644} {
		if err := os.Chmod(dir+"/"+name, mode); err != nil {
			t.Fatal(err)
		}
	}
	c := subprocess.Confinement{
		Hidden: []string{dir + "/closed/state", dir + "/closed/state/token", dir + "/open/token"}, Frozen: []string{dir + "/closed", dir + "/closed/state", dir + "/open"},
	}
	wantOutput(t, confined(t, c, &subprocess.User{UID: 54321, GID: 54321}, dir, "cat closed/state/token open/*"), "public")
}

func TestConfinedProgramMayLieInATemporaryFolder(t *testing.T) {
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Skip(err)
	}
	dir, err := os.MkdirTemp("/tmp", "tenure-test-") //nolint:usetesting // TMPDIR may be anywhere
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	isolationtest.Write(t, dir, map[string]string{"lib/agent": "#!/bin/sh\nls " + dir + "/lib", "lib/other": "", "bin/agent": "-> ../lib/agent"})
	start := func(hidden ...string) *exec.Cmd {
		path, args, err := subprocess.Wrap(subprocess.Confinement{Hidden: hidden}, dir+"/bin/agent", "agent")
		if err != nil {
			t.Fatal(err)
		}
		return exec.Command(path, args[1:]...)
	}
	wantOutput(t, start(), "agent")
	if out, err := start(dir + "/lib").Output(); err == nil {
		t.Errorf("a hidden program ran, and printed %q", out)
	}
}
