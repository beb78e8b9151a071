package sandbox_test

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// startSSHD starts OpenSSH's server on loopback, and returns a client configuration with the host "box".
func startSSHD(t *testing.T) (config string) {
	dir := t.TempDir()
	for _, key := range []string{"host", "client"} {
		if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(dir, key)).CombinedOutput(); err != nil {
			t.Fatalf("ssh-keygen: %v: %s", err, out)
		}
	}
	addrs, err := launcher.FreeAddrs(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	port := netip.MustParseAddrPort(addrs[0]).Port()
	os.WriteFile(dir+"/sshd_config", fmt.Appendf(nil, `ListenAddress 127.0.0.1:%d
HostKey %[2]s/host
AuthorizedKeysFile %[2]s/client.pub
AuthenticationMethods publickey
PidFile none
StrictModes no
LogLevel ERROR
SetEnv HOME=%[2]s
`, port, dir), 0o600)
	os.WriteFile(dir+"/config", fmt.Appendf(nil, `Host box
HostName 127.0.0.1
Port %d
IdentityFile %[2]s/client
IdentitiesOnly yes
IdentityAgent none
UserKnownHostsFile %[2]s/known_hosts
StrictHostKeyChecking accept-new
`, port, dir), 0o600)
	os.MkdirAll("/run/sshd", 0o755) // only root needs it, and its service would create it

	sshd := exec.Command("/usr/sbin/sshd", "-D", "-e", "-f", dir+"/sshd_config")
	sshd.WaitDelay = time.Second // a session may outlive it, and keep the output open
	launcher.Run(t, sshd, 60)
	eventually(t, "sshd", func() bool { return exec.Command("ssh", "-F", dir+"/config", "box", "true").Run() == nil })
	return dir + "/config"
}

func TestInteropSSHProvider(t *testing.T) {
	if os.Getenv("TENURE_AGENTS") == "" {
		t.Skip("needs openssh-server and python3; run make interop ONLY=howto")
	}
	config := startSSHD(t)
	testProvider(t, program, func(script string) sandbox.Ref {
		ref := shell(script)
		ref.Spec.Provider = []string{"../../../examples/providers/ssh.py", "-F", config, "box"}
		return ref
	})
	if left, err := os.ReadDir(filepath.Dir(config) + "/.tenure-sandboxes"); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
