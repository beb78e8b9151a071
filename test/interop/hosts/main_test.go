package hosts_test

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

var (
	program = flag.String("tenure", "", "absolute path of the program")
	keep    = flag.Bool("keep", false, "keep the hosts' folders, with their logs")
)

// envFolder tells a test that it runs in its own namespaces, and where its files go.
const envFolder = "HOSTTRIAL_FOLDER"

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == agentArg {
		if err := runAgent(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}

		return
	}

	os.Exit(m.Run())
}

// isolated runs the test again in new network, mount and PID namespaces, and calls trial only there. So the trial's
// hosts, names and processes have no route out, and end with it.
func isolated(t *testing.T, trial func(*fleet)) {
	t.Helper()
	if *program == "" {
		t.Skip("this takes minutes: run `make interop ONLY=hosts`")
	}
	if dir := os.Getenv(envFolder); dir != "" {
		requireIsolation(t)
		trial(newFleet(t, dir))

		return
	}

	dir, err := os.MkdirTemp("", "hosts-") //nolint:usetesting // it may have to outlive the test
	if err != nil {
		t.Fatal(err)
	}
	if *keep {
		t.Log("the hosts' folders are in", dir)
	} else {
		defer os.RemoveAll(dir)
	}

	args := []string{"--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if os.Geteuid() != 0 {
		args = append(args, "--map-root-user")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	// The shell stays as process 1, and reaps the agents of killed nodes.
	shell := []string{"sh", "-c", `"$@"; exit $?`, "sh", self}
	cmd := exec.CommandContext(t.Context(), "unshare", slices.Concat(args, shell, os.Args[1:], []string{"-test.run=^" + t.Name() + "$", "-test.count=1"})...)
	cmd.Env = []string{envFolder + "=" + dir, "PATH=" + os.Getenv("PATH") + ":/usr/sbin:/sbin"}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		t.Fatal("the run in new namespaces failed:", err)
	}
}

// requireIsolation keeps a stray envFolder from letting the trial change the machine's own network and mounts.
func requireIsolation(t *testing.T) {
	t.Helper()
	devices, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}

	connected := slices.ContainsFunc(devices, func(d net.Interface) bool { return d.Flags&net.FlagUp != 0 })
	if connected || os.Getppid() != 1 {
		t.Fatalf("these are not the trial's own namespaces; unset %s", envFolder)
	}
}
