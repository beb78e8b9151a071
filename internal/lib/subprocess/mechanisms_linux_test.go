//go:build !tenure_portable

package subprocess_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// breakBubblewrap puts a bwrap first on PATH that fails as it does where namespaces are refused.
func breakBubblewrap(t *testing.T) {
	dir := isolationtest.Dir(t)
	isolationtest.Write(t, dir, map[string]string{"bwrap": "#!/bin/sh\necho 'bwrap: No permissions to create new namespace' >&2; exit 1"})
	if err := os.Chmod(dir+"/bwrap", 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// eachMechanism runs a test with bubblewrap and with each version of Landlock that differs, for this user and for another.
func eachMechanism(t *testing.T, test func(t *testing.T, abi int, user *subprocess.User)) {
	for _, abi := range []int{0, 2, 3, 6, 9} {
		for _, user := range []*subprocess.User{nil, {Name: "agent", UID: 54321, GID: 54321}} {
			t.Run(fmt.Sprintf("Landlock %d, another user %t", abi, user != nil), func(t *testing.T) {
				err := subprocess.CanUseBubblewrap()
				if abi > 0 {
					breakBubblewrap(t)
					subprocess.LimitLandlock(t, abi)
					err = subprocess.CanConfine(user)
				}
				if user != nil {
					err = errors.Join(err, subprocess.CanSwitch())
				}
				if err != nil {
					t.Skip(err)
				}
				test(t, abi, user)
			})
		}
	}
}

func startConfined(t *testing.T, p subprocess.Program) *subprocess.Child {
	t.Helper()
	p.Mark = subprocess.Mark{DataDir: "mechanisms", Incarnation: "test"}
	p.Of = "seat"
	c, err := p.Start()
	if err == nil {
		t.Cleanup(func() { _ = c.End(t.Context(), subprocess.Farewell{}) })
		err = c.AwaitStart(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}

	return c
}

// outputOf runs a confined program to its end.
func outputOf(t *testing.T, p subprocess.Program) string {
	t.Helper()
	var out bytes.Buffer
	p.Stdout = &out
	c := startConfined(t, p)
	<-c.Gone
	if err := c.End(t.Context(), subprocess.Farewell{Polite: true}); err != nil {
		t.Fatal(err)
	}
	t.Log(c.LastWords())

	return strings.Join(strings.Fields(out.String()), " ")
}

// machine returns a folder with a home folder, a node's files and a program's own folder, all open to every user.
func machine(t *testing.T) (dir string, c *subprocess.Confinement) {
	dir = isolationtest.Dir(t)
	isolationtest.Write(t, dir, map[string]string{
		"public": "public\n", "etc/tokens": "LEAK\n", "etc/motd": "motd\n", "home/.ssh/key": "LEAK\n", "home/tools/tool": "tool\n",
		"home/project/prices": "prices\n", "home/project/data/token": "LEAK\n", "home/project/data/other/file": "LEAK\n",
		"home/project/data/own/": "", "home/project/leads-out": "-> ../.ssh/key",
	})
	if err := exec.Command("chmod", "-R", "a+rwX", dir).Run(); err != nil {
		t.Fatal(err)
	}

	project := dir + "/home/project"

	return dir, &subprocess.Confinement{
		Hidden: []string{dir + "/etc/tokens", project + "/data"}, Private: []string{dir + "/home"},
		Shown: []string{project, dir + "/home/tools"}, Own: []string{project + "/data/own"},
	}
}

func TestEveryMechanismShowsTheSameFiles(t *testing.T) {
	eachMechanism(t, func(t *testing.T, _ int, user *subprocess.User) {
		dir, c := machine(t)
		temporary := filepath.Join(t.TempDir(), "file")
		isolationtest.Write(t, filepath.Dir(temporary), map[string]string{"file": "LEAK"})
		script := `cat public etc/motd home/tools/tool home/project/prices; ls home/project | grep prices
			cat etc/tokens home/.ssh/key home/project/leads-out home/project/data/token home/project/data/other/file ` + temporary + `
			for file in public home/project/prices home/project/new home/new; do echo changed >>$file && echo LEAK; done
			rm -f public; truncate -s 0 public
			cd home/project/data/own; mkdir a b; echo mine >a/file; mv a/file b; cat b/file; ln ../token link; cat link; echo >/dev/null && echo null`

		got := outputOf(t, subprocess.Program{Command: []string{"sh", "-c", script}, Dir: dir, User: user, Confined: c})
		if want := "public motd tool prices prices mine null"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if text, err := os.ReadFile(dir + "/public"); err != nil || string(text) != "public\n" {
			t.Errorf("a file that it may only read has %q, %v", text, err)
		}
	})
}

func TestEveryMechanismClosesOtherProcesses(t *testing.T) {
	t.Setenv("A_SECRET", "LEAK")
	eachMechanism(t, func(t *testing.T, abi int, user *subprocess.User) {
		dir, c := machine(t)
		script := fmt.Sprintf(`grep -a -o LEAK /proc/%[1]d/environ /proc/$PPID/environ /proc/$PPID/task/*/environ; env | grep LEAK
			for mem in /proc/%[1]d/mem /proc/$PPID/task/*/mem; do [ $PPID != 1 ] && (: <$mem) && echo memory; done
			cat /proc/%[1]d/root%[2]s/etc/tokens; grep CapEff /proc/self/status`, os.Getpid(), dir)
		if abi == 0 || abi >= 6 {
			script += fmt.Sprintf("; kill -0 %d && echo signals", os.Getpid())
		}

		got := outputOf(t, subprocess.Program{Command: []string{"sh", "-c", script}, Dir: dir, User: user, Confined: c})
		if got != "CapEff: 0000000000000000" {
			t.Errorf("got %q", got)
		}
	})
}

func TestNoMechanismLetsAProgramUseTheUsersSocketsOrEmptyAFile(t *testing.T) {
	const python = "/usr/bin/python3"
	if _, err := os.Stat(python); err != nil {
		t.Skip(err)
	}

	eachMechanism(t, func(t *testing.T, _ int, user *subprocess.User) {
		dir, c := machine(t)
		// Elsewhere, other packages' tests would hide these sockets, and fail if one is gone by the time that they mount over it.
		sockets, err := os.MkdirTemp("/tmp", "sockets") //nolint:usetesting // another user must get in
		if err != nil {
			t.Fatal(err)
		}
		defer os.RemoveAll(sockets)
		stream, err := net.Listen("unix", sockets+"/stream")
		if err != nil {
			t.Fatal(err)
		}
		defer stream.Close()
		datagrams, err := net.ListenPacket("unixgram", sockets+"/datagrams")
		if err != nil {
			t.Fatal(err)
		}
		defer datagrams.Close()
		if err := errors.Join(os.Chmod(sockets, 0o755), os.Chmod(sockets+"/stream", 0o777), os.Chmod(sockets+"/datagrams", 0o777)); err != nil {
			t.Fatal(err)
		}

		const script = `import multiprocessing, os, socket, sys
for name, act in dict(
    stream=lambda: socket.socket(socket.AF_UNIX).connect(sys.argv[1] + "/stream"),
    datagram=lambda: socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)[0].sendto(b"x", sys.argv[1] + "/datagrams"),
    truncate=lambda: os.truncate("public", 0), emptied=lambda: os.open("public", os.O_RDONLY | os.O_TRUNC),
    pair=socket.socketpair, tcp=socket.socket, semaphore=multiprocessing.get_context("fork").Lock,
).items():
    try: act(); print(name)
    except OSError: pass`
		got := outputOf(t, subprocess.Program{Command: []string{python, "-c", script, sockets}, Dir: dir, User: user, Confined: c})
		if want := "pair tcp semaphore"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAConfinedProgramGetsItsSignals(t *testing.T) {
	eachMechanism(t, func(t *testing.T, _ int, user *subprocess.User) {
		dir, confined := machine(t)
		const script = `trap 'echo interrupted' INT; trap 'echo terminated >&2; exit' TERM; echo ready; while :; do sleep 100 & wait; done`
		ownGroup := []string{"timeout", "100", "sh", "-c", script}
		c := startConfined(t, subprocess.Program{Command: ownGroup, Dir: dir, User: user, Confined: confined})
		<-c.Lines
		if err := c.End(t.Context(), subprocess.Farewell{}); err != nil || !strings.Contains(fmt.Sprint(c.LastWords()), "terminated") {
			t.Errorf("in a process group of its own, after SIGTERM: %q, %v", c.LastWords(), err)
		}

		c = startConfined(t, subprocess.Program{Command: []string{"sh", "-c", script}, Dir: dir, User: user, Confined: confined})
		<-c.Lines
		c.Interrupt()
		if line := <-c.Lines; string(line) != "interrupted" {
			t.Errorf("after SIGINT: %q", line)
		}
		if err := c.End(t.Context(), subprocess.Farewell{}); err != nil || !strings.Contains(fmt.Sprint(c.LastWords()), "terminated") {
			t.Errorf("after SIGTERM: %q, %v", c.LastWords(), err)
		}

		c = startConfined(t, subprocess.Program{Command: []string{"sh", "-c", "kill -SEGV $$"}, Dir: dir, User: user, Confined: confined})
		<-c.Gone
		if err := c.End(t.Context(), subprocess.Farewell{Polite: true}); err != nil || c.Exit().Signal != syscall.SIGSEGV {
			t.Errorf("a crash: %+v, %v", c.Exit(), err)
		}
	})
}

func TestWhatLandlockCannotDoIsRefused(t *testing.T) {
	breakBubblewrap(t)
	if err := subprocess.CanConfine(nil); err != nil {
		t.Skip(err)
	}

	dir, _ := machine(t)
	for want, p := range map[string]subprocess.Program{
		"has " + dir + "/etc/tokens in it": {Confined: &subprocess.Confinement{Own: []string{dir}, Hidden: []string{dir + "/etc/tokens"}}},
		"has " + dir + "/public in it":     {Confined: &subprocess.Confinement{Own: []string{dir}, ReadOnly: []string{dir + "/public"}}},
		"its own sandbox needs bubblewrap": {Confined: &subprocess.Confinement{Mounts: true}},
		"No permissions to create":         {Confined: &subprocess.Confinement{}, Network: &subprocess.Network{}},
	} {
		p.Command = []string{"true"}
		_, started := p.Start()
		for _, err := range []error{p.Check(), started} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}

	subprocess.LimitLandlock(t, 1)
	p := subprocess.Program{Command: []string{"true"}, Confined: &subprocess.Confinement{}}
	if _, err := p.Start(); !errors.Is(err, subprocess.ErrCannotConfine) {
		t.Errorf("without either mechanism: %v", err)
	}
}

func TestAProgramThatCouldNeverStartIsRefused(t *testing.T) {
	if err := errors.Join(subprocess.CanConfine(nil), subprocess.CanSwitch()); err != nil {
		t.Skip(err)
	}

	dir := isolationtest.Dir(t)
	isolationtest.Write(t, dir, map[string]string{"data/agent": "#!/bin/sh", "ada/own/": ""})
	if err := errors.Join(os.Chown(dir+"/ada", 54321, 54321), os.Chmod(dir+"/ada", 0o750)); err != nil {
		t.Fatal(err)
	}

	for want, p := range map[string]subprocess.Program{
		"install it elsewhere":         {Command: []string{dir + "/data/agent"}, Confined: &subprocess.Confinement{Hidden: []string{dir + "/data"}}},
		"cannot enter " + dir + "/ada": {Command: []string{"true"}, Confined: &subprocess.Confinement{Own: []string{dir + "/ada/own"}}},
	} {
		if err := p.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAMissingInterpreterIsNamed(t *testing.T) {
	eachMechanism(t, func(t *testing.T, _ int, user *subprocess.User) {
		if user != nil {
			t.Skip("the error is about that user's rights")
		}

		dir, confined := machine(t)
		isolationtest.Write(t, dir, map[string]string{"script": "#!/bin/sh\r\n"})
		c, err := subprocess.Program{Command: []string{dir + "/script"}, Confined: confined, Mark: subprocess.Mark{DataDir: "d", Incarnation: "i"}, Of: "seat"}.Start()
		if err == nil {
			err = errors.Join(c.AwaitStart(t.Context()), c.End(t.Context(), subprocess.Farewell{}))
		}
		if err == nil || !strings.Contains(err.Error(), "CR LF") {
			t.Errorf("got %v", err)
		}
	})
}

func FuzzInterpreter(f *testing.F) {
	for _, seed := range []string{"#!/bin/sh\n", "#! /usr/bin/env python3\r\n", "#!", "\x7fELF"} {
		f.Add([]byte(seed))
	}

	path := filepath.Join(f.TempDir(), "script")
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}

		name := subprocess.Interpreter(path)
		line, _, _ := bytes.Cut(text, []byte("\n"))
		if name != "" && (!bytes.HasPrefix(line, []byte("#!")) || !bytes.Contains(line, []byte(name)) || strings.ContainsAny(name, " \t")) {
			t.Errorf("got %q of %q", name, text)
		}
	})
}
