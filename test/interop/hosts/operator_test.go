package hosts_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/graph/client"
)

// sharedText fills several parts of the estate's bucket.
var sharedText = strings.Repeat("A line of the shared file.\n", 20_000)

// found starts the servers a, b and c and further nodes without a replica, stores the shared file, and begins the mail.
// Only here is the program bypassed, because no flag backdates the certificates.
func (f *fleet) found(issued time.Time, nodes ...string) {
	var servers []setup.Server
	for _, id := range three {
		server, err := setup.ParseServer(id + "=" + addresses[id])
		f.Check(err)
		servers = append(servers, server)
	}
	_, err := setup.Init(f.Path("fleet"), servers, f.company(), issued)
	f.Check(err)
	for _, id := range nodes {
		f.init("--add", id+"="+addresses[id])
	}

	all := slices.Concat(three, nodes)
	f.connect()
	f.copyFiles(all...)
	f.start(all...)
	f.awaitServers(three...)

	f.Write("shared.txt", sharedText)
	f.awaitOutput("", "file", "put", "shared.txt", "--file", "shared.txt", "--op", "first")
	f.mail = f.keepSending()
	f.awaitMail()
}

// finish ends the mail, and checks the whole history.
func (f *fleet) finish() {
	f.checkMail()
	if got := f.must("file", "get", "shared.txt"); !strings.Contains(got, sharedText) {
		f.T.Errorf("the shared file has changed: got %d bytes", len(got))
	}
	f.must("audit")
}

// command returns the operator's command for the node on a host.
func (f *fleet) command(at string, args ...string) *exec.Cmd {
	cmd := f.Command(*program, args...)
	cmd.Env = append(cmd.Env, "TENURE_ADDR=https://"+*f.hosts[at].address.Load()+":8420")

	return cmd
}

// tenure runs a command against the first node that runs, which is a server. It returns both outputs.
func (f *fleet) tenure(args ...string) (string, error) {
	at := append(f.running(), "a")[0] // init needs none
	out, err := f.command(at, args...).CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("tenure %s: %w\n%s", strings.Join(args, " "), err, out)
	}

	return string(out), nil
}

// must runs a command that has to succeed the first time.
func (f *fleet) must(args ...string) string {
	f.T.Helper()
	out, err := f.tenure(args...)
	f.Check(err)

	return out
}

func (f *fleet) init(flags ...string) {
	f.T.Helper()
	f.must(append([]string{"init", "fleet"}, flags...)...)
}

// awaitOutput repeats a command until it succeeds and prints something that matches.
func (f *fleet) awaitOutput(pattern string, args ...string) {
	f.T.Helper()
	f.await(fmt.Sprintf("`tenure %s` prints %q", strings.Join(args, " "), pattern), func() error {
		out, err := f.tenure(args...)
		if err == nil && !regexp.MustCompile(pattern).MatchString(out) {
			return errors.New(out)
		}

		return err
	})
}

// awaitServers waits until the cluster has exactly these servers and all are current. It returns their leader.
func (f *fleet) awaitServers(ids ...string) (leader string) {
	f.T.Helper()
	type server struct {
		ID             string
		Current, Leads bool
	}

	f.await(strings.Join(ids, ", ")+" are current", func() error {
		got, err := client.Ask[struct{ LogServers []server }](f.T.Context(), f.hosts[ids[0]].api.Load(), `{ logServers { id current leads } }`, nil)
		if err != nil {
			return err
		}

		leads := slices.IndexFunc(got.LogServers, func(s server) bool { return s.Leads })
		wrong := slices.ContainsFunc(got.LogServers, func(s server) bool { return !s.Current || !slices.Contains(ids, s.ID) })
		if leads < 0 || wrong || len(got.LogServers) != len(ids) {
			return fmt.Errorf("the servers are %+v", got.LogServers)
		}
		leader = got.LogServers[leads].ID

		return nil
	})

	return leader
}

// roll copies the files to each host, and restarts its node. The next one follows when all servers are current.
func (f *fleet) roll(ids, servers []string) {
	f.T.Helper()
	for _, id := range ids {
		f.copyFiles(id)
		f.stop(id)
		f.start(id)
		f.awaitServers(servers...)
	}
}

// addServers writes the files of new servers, and starts them. The other hosts get no new files.
func (f *fleet) addServers(ids ...string) {
	for _, id := range ids {
		f.init("--add", id+"="+addresses[id], "--replica")
	}
	f.copyFiles(ids...)
	f.start(ids...)
}

// awaitReplicas checks the servers' disks, not their word: each has every stream, set to as many replicas as they are.
func (f *fleet) awaitReplicas(servers ...string) (streams int) {
	f.T.Helper()
	f.await(fmt.Sprintf("every stream has %d replicas", len(servers)), func() error {
		copies := map[string]int{}
		for _, id := range servers {
			paths, _ := filepath.Glob(f.Path(id + "/data/jetstream/jetstream/*/streams/*/meta.inf")) // the pattern is valid
			for _, path := range paths {
				var stream struct {
					Name     string
					Replicas int `json:"num_replicas"`
				}
				text, err := os.ReadFile(path)
				if err := errors.Join(err, json.Unmarshal(text, &stream)); err != nil {
					return err
				}
				if stream.Replicas != len(servers) {
					return fmt.Errorf("%s on %s is set to %d", stream.Name, id, stream.Replicas)
				}
				copies[stream.Name]++
			}
		}

		for name, n := range copies {
			if n != len(servers) {
				return fmt.Errorf("%s is on %d servers", name, n)
			}
		}
		streams = len(copies)
		if streams == 0 {
			return errors.New("no stream was found")
		}

		return nil
	})

	return streams
}
