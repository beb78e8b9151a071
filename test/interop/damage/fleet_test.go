package damage_test

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

var program = flag.String("tenure", "", "absolute path of the program")

const (
	limit = 3 * time.Minute // of each wait
	token = "the-trials-token-of-admin"

	// restartMe is the exit code of a node that has found damage, or has stalled.
	restartMe = 75
)

// What a server logs on its way from a damaged copy to a new one.
const (
	logDamaged  = "broker_store_damaged"
	logSetAside = "broker_store_set_aside"
	logMended   = "broker_store_mended"
)

// A server is a node with the logs of all its processes.
type server struct {
	*trialsite.Node
	earlier []*launcher.Log
}

// logged returns the lines with that name, the oldest first.
func (s *server) logged(name string) (lines []string) {
	for _, log := range append(slices.Clone(s.earlier), s.Log) {
		all, _ := log.From(0)
		for _, line := range all {
			if strings.Contains(line, name) {
				lines = append(lines, line)
			}
		}
	}

	return lines
}

// A fleet is one server or three, and their supervisor. Its methods belong to the test's goroutine.
type fleet struct {
	trialsite.Site
	shop    *shop
	servers []*server
}

func needProgram(t *testing.T) {
	t.Helper()
	if *program == "" {
		t.Skip("this takes minutes: run `make interop ONLY=damage`")
	}
}

// startFleet returns when all servers are ready, and the seat pausedSeat is paused.
func startFleet(t *testing.T, nodeProgram string, servers int) *fleet {
	t.Helper()
	f := &fleet{Site: trialsite.New(t, nodeProgram, limit, "TENURE_TOKEN_FILE=admin.token"), shop: newShop(t)}
	f.Write("company.yaml", f.shop.company(t))
	f.Write("admin.token", token)
	f.Write("tokens", "admin:"+token+" admin\n")

	options := trialsite.NodeOptions{AdminToken: token, Flags: []string{"--logging-level", "info"}}
	var nodes []*trialsite.Node
	if servers == 1 {
		nodes = append(nodes, f.NewNode("node-1", "{replicas: 1}", options))
		f.Start(nodes[0])
	} else {
		nodes = f.StartFleet(options)
	}
	for _, n := range nodes {
		f.servers = append(f.servers, &server{Node: n})
	}

	f.awaitCurrent()
	f.operate(f.servers[0], "seat", "pause", pausedSeat)

	return f
}

// tenure runs a command against a server.
func (f *fleet) tenure(at *server, args ...string) error {
	out, err := launcher.Output(f.Command(*program, append([]string{"--addr", at.Addr}, args...)...))
	if err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}

	return nil
}

// operate repeats an operator's command until it succeeds, since an election can make it fail.
func (f *fleet) operate(at *server, args ...string) {
	f.T.Helper()
	f.await("`tenure "+strings.Join(args, " ")+"` succeeds", func() error {
		return f.tenure(at, append(args, "--reason", "a trial")...)
	})
}

// store returns the path of a file in a server's store.
func (f *fleet) store(s *server, name string) string {
	return f.Path(filepath.Join("data", s.ID, "jetstream", name))
}

// stop ends a server cleanly. Its supervisor leaves it alone until start.
func (f *fleet) stop(s *server) {
	f.T.Helper()
	f.Check(s.Stop(syscall.SIGTERM, limit))
	f.Check(s.Err())
}

func (f *fleet) start(s *server) {
	s.earlier = append(s.earlier, s.Log)
	f.Start(s.Node)
}

// supervise starts the servers again that have asked for it. An end with any other error fails the test.
func (f *fleet) supervise() {
	for _, s := range f.servers {
		switch {
		case !s.Ended() || s.ExitCode() == 0:
		case s.ExitCode() == restartMe:
			f.T.Logf("%s has ended with %d, and is started again", s.ID, restartMe)
			f.start(s)
		default:
			f.T.Fatalf("%s has ended: %v", s.ID, s.Err())
		}
	}
}

// await supervises the servers until the check passes.
func (f *fleet) await(what string, check func() error) {
	f.T.Helper()
	f.Until(what, func() error {
		f.supervise()
		return check()
	})
}

type logServer struct {
	ID             string
	Current, Leads bool
}

// awaitCurrent waits until all servers are ready, and keep up with every stream.
func (f *fleet) awaitCurrent() {
	f.T.Helper()
	f.await("all servers are current", func() error {
		for _, s := range f.servers {
			if !s.Admin.Ready(f.T.Context()) {
				return fmt.Errorf("%s is not ready", s.ID)
			}
		}

		got, err := client.Ask[struct{ LogServers []logServer }](f.T.Context(), f.servers[0].Admin, `{ logServers { id current } }`, nil)
		if err != nil {
			return err
		}
		if len(got.LogServers) != len(f.servers) || slices.ContainsFunc(got.LogServers, func(s logServer) bool { return !s.Current }) {
			return fmt.Errorf("the servers are %+v", got.LogServers)
		}

		return nil
	})
}

// checkLeads fails unless the server says that it leads.
func (f *fleet) checkLeads(s *server) error {
	got, err := client.Ask[struct{ LogServers []logServer }](f.T.Context(), s.Admin, `{ logServers { id leads } }`, nil)
	if err != nil {
		return err
	}
	if !slices.Contains(got.LogServers, logServer{ID: s.ID, Leads: true}) {
		return fmt.Errorf("%s does not lead: %+v", s.ID, got.LogServers)
	}

	return nil
}

// awaitMend waits until a server has completed more mends than so many, and then lifts its daily limit.
func (f *fleet) awaitMend(s *server, before int) {
	f.T.Helper()
	f.await(s.ID+" is mended", func() error {
		if len(s.logged(logMended)) <= before {
			return fmt.Errorf("it has not logged %s; its reasons to wait are %q", logMended, s.logged("broker_mend_waits"))
		}

		return nil
	})

	if got := len(s.logged(logSetAside)); got != before+1 {
		f.T.Errorf("%s has set its store aside %d times for %d mends", s.ID, got, before+1)
	}
	if _, err := os.Stat(f.store(s, "damaged")); !errors.Is(err, fs.ErrNotExist) {
		f.T.Errorf("%s has kept its damaged copy: %v", s.ID, err)
	}
	f.Check(os.Remove(f.store(s, "MENDED")))
}

// expectNoAlarm checks a server whose files nobody has touched.
func (f *fleet) expectNoAlarm(s *server) {
	f.T.Helper()
	if lines := s.logged(logDamaged); len(lines) > 0 {
		f.T.Errorf("%s has raised a false alarm: %q", s.ID, lines)
	}
}

// inspect has all servers scan their files at once, so that no finding is left to a later scrub.
func (f *fleet) inspect() {
	f.T.Helper()
	f.await("the servers have checked their files", func() error {
		_, err := client.Ask[any](f.T.Context(), f.servers[0].Admin.WithExtraTime(time.Minute), `{ damagedLogServers { id } }`, nil)
		return err
	})
}
