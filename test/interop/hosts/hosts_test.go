package hosts_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

const (
	limit = 2 * time.Minute // of each wait

	restartMe    = 75 // the exit code of a node that has stalled
	doNotRestart = 78 // and of one that a restart would not help
)

// addresses has where each host is at first, as the others name it. The operator and the senders are at 10.0.0.254.
var addresses = map[string]string{
	"a": "10.0.0.1", "b": "b.fleet.test", "c": "10.0.0.3", "d": "10.0.0.4", "e": "10.0.0.5", "f": "10.0.0.6", "g": "10.0.0.7",
}

// ips has the only host name.
var ips = map[string]string{"b.fleet.test": "10.0.0.2"}

// A host is a network namespace and a folder, both named like its node. Only address and api are safe for concurrent use.
type host struct {
	*launcher.Process // the newest

	id      string
	address atomic.Pointer[string]
	api     atomic.Pointer[client.Client]
	wanted  bool // its supervisor keeps it running
}

// A fleet is the hosts, their supervisor and their operator. Its methods belong to the test's goroutine.
type fleet struct {
	trialsite.Site
	hosts map[string]*host // never changes
	mail  *mail

	hasKilled bool // the present job has killed a node, so others may stall
}

// newFleet makes the network and the hosts, which have no files yet.
func newFleet(t *testing.T, dir string) *fleet {
	t.Helper()
	env := []string{"PATH=" + os.Getenv("PATH"), "TENURE_TOKEN_FILE=fleet/admin.token", "SSL_CERT_FILE=fleet/ca.pem"}
	f := &fleet{Site: trialsite.New(t, *program, limit, env...), hosts: map[string]*host{}}
	f.Dir = dir
	t.Cleanup(f.showWarnings)

	names := "127.0.0.1 localhost\n"
	for name, ip := range ips {
		names += ip + " " + name + "\n"
	}
	f.Write("names", names)
	f.sh(`mount --bind names /etc/hosts; mount -t tmpfs run /run
		ip link set lo up; ip link add bridge0 type bridge; ip addr add 10.0.0.254/24 dev bridge0; ip link set bridge0 up`)

	for id, address := range addresses {
		f.hosts[id] = &host{id: id}
		f.sh(`mkdir $1; ip netns add $1; ip link add port-$1 type veth peer name eth0 netns $1
			ip link set port-$1 master bridge0 up; ip -n $1 link set lo up; ip -n $1 link set eth0 up`, id)
		f.setAddress(id, address)
	}

	return f
}

func (f *fleet) sh(script string, args ...string) {
	f.T.Helper()
	_, err := launcher.Output(f.Command("sh", append([]string{"-ec", script, "sh"}, args...)...))
	f.Check(err)
}

func (f *fleet) setAddress(id, address string) {
	ip, named := ips[address]
	if !named {
		ip = address
	}

	f.sh(`ip -n $1 addr flush dev eth0; ip -n $1 addr add $2/24 dev eth0`, id, ip)
	f.hosts[id].address.Store(&address)
}

// connect gives each host a client with the admin's present token. A client has no setting for an authority, so TLS is added
// where it dials. Each new connection goes to the host's present address, and trusts the operator's present file.
func (f *fleet) connect() {
	token, err := os.ReadFile(f.Path("fleet/admin.token"))
	f.Check(err)

	for _, h := range f.hosts {
		api := f.Client(h.id+":8420", strings.TrimSpace(string(token)))
		api.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
			authority, err := os.ReadFile(f.Path("fleet/ca.pem"))
			if err != nil {
				return nil, err
			}
			dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: attemptLimit}, Config: &tls.Config{RootCAs: x509.NewCertPool()}}
			dialer.Config.RootCAs.AppendCertsFromPEM(authority)

			return dialer.DialContext(ctx, network, *h.address.Load()+":8420")
		}
		h.api.Store(api)
	}
}

// copyFiles copies each host's folder in fleet/ to it. A running node reads some of the files again, so each is
// renamed into place, as rsync does.
func (f *fleet) copyFiles(ids ...string) {
	for _, id := range ids {
		f.sh(`for file in fleet/$1/*; do cp -p $file $1/copy; mv $1/copy $1/${file##*/}; done`, id)
	}
}

// launch starts a node on the host, without a supervisor. Its output is appended to the host's file node.log.
func (f *fleet) launch(id string, flags ...string) *launcher.Process {
	f.T.Helper()
	log, err := os.OpenFile(f.Path(id+"/node.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	f.Check(err)
	defer log.Close()

	run := []string{"--net=/run/netns/" + id, *program, "run", "--config", "node.yaml", "--company", "company.yaml"}
	cmd := f.Command("nsenter", append(run, flags...)...)
	cmd.Dir = f.Path(id)
	cmd.Env = []string{"HOME=" + cmd.Dir, "TMPDIR=" + cmd.Dir, envHost + "=" + id, "TENURE_COORDINATION__LEASE_TTL_SECONDS=15"}
	cmd.Env = append(cmd.Env, "TENURE_CONFINE__EXCEPT=*") // agents write to the witness file, and need envHost
	cmd.Stdout, cmd.Stderr = log, log

	f.hosts[id].Process, err = launcher.Start(cmd)
	f.Check(err)

	return f.hosts[id].Process
}

// start returns when all nodes that should run are ready.
func (f *fleet) start(ids ...string) {
	f.T.Helper()
	for _, id := range ids {
		f.launch(id)
		f.hosts[id].wanted = true
	}
	f.awaitReady()
}

func (f *fleet) awaitReady() {
	f.T.Helper()
	f.await(strings.Join(f.running(), ", ")+" are ready", func() error {
		for _, id := range f.running() {
			if !f.hosts[id].api.Load().Ready(f.T.Context()) {
				return fmt.Errorf("%s is not ready", id)
			}
		}

		return nil
	})
}

// stop ends the nodes cleanly, one after the other.
func (f *fleet) stop(ids ...string) {
	f.T.Helper()
	for _, id := range ids {
		h := f.hosts[id]
		h.wanted = false
		f.Check(h.Stop(syscall.SIGTERM, limit))
		f.Check(h.Err())
	}
}

func (f *fleet) kill(ids ...string) {
	f.hasKilled = true
	for _, id := range ids {
		f.hosts[id].wanted = false
		f.hosts[id].Kill()
	}
}

// running returns the hosts whose nodes should run, sorted.
func (f *fleet) running() (ids []string) {
	for id, h := range f.hosts {
		if h.wanted {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)

	return ids
}

// await waits until the check passes. After a kill it restarts the nodes that ask for it. Any other end fails the test.
func (f *fleet) await(what string, check func() error) {
	f.T.Helper()
	f.Until(what, func() error {
		for _, id := range f.running() {
			switch h := f.hosts[id]; {
			case !h.Ended():
			case h.ExitCode() == restartMe && f.hasKilled:
				f.T.Logf("%s has ended with %d, and is started again", id, restartMe)
				f.launch(id)
			default:
				f.T.Fatalf("%s has ended with %d", id, h.ExitCode())
			}
		}

		return check()
	})
}

// logOf returns what all nodes of the host have logged.
func (f *fleet) logOf(id string) string {
	text, _ := os.ReadFile(f.Path(id + "/node.log")) // none may have run

	return string(text)
}

// routine matches lines of a healthy node. A server checks its first routes to addresses against a peer's name.
var routine = regexp.MustCompile(`level=(INFO|DEBUG)|isolation_incomplete|wanted to match b.fleet.test|tls: bad certificate`)

// showWarnings shows each host's last lines, apart from the routine ones, if the test has failed.
func (f *fleet) showWarnings() {
	for id := range f.hosts {
		lines := slices.DeleteFunc(slices.Collect(strings.Lines(f.logOf(id))), routine.MatchString)
		if f.T.Failed() && len(lines) > 0 {
			f.T.Logf("log of %s:\n%s", id, strings.Join(lines[max(0, len(lines)-5):], ""))
		}
	}
}
