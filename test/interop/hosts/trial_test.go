package hosts_test

import (
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
)

var expiresIn = flag.Duration("expiry", 75*time.Second, "when the first certificates expire; the fleet must start and renew them before")

const (
	expiryAlarm  = `certificate`
	noSpareAlarm = `the loss of one more server can stop the fleet`
)

// TestAFleetChangesUnderMail takes one fleet through all jobs, each from the state that the one before has left.
func TestAFleetChangesUnderMail(t *testing.T) {
	isolated(t, func(f *fleet) {
		expiry := time.Now().UTC().Add(*expiresIn)
		f.found(expiry.AddDate(-5, 0, 0), "e")

		f.job("renew", func() { f.renew(expiry) })
		f.job("pass the old expiry", func() { f.passExpiry(expiry) })
		f.job("move a server", f.move)
		f.job("grow", f.grow)

		var lost []string
		f.job("lose two", func() { lost = f.loseTwo() })
		f.job("bring them back", func() { f.bringBack(lost) })
		f.job("shrink", f.shrink)
		f.job("stop one of three", f.stopOne)
		f.job("remove a node", f.removeNode)

		// Until the rotation, another id is all that e's files need. So their refusal afterwards is the rotation's work.
		f.init("--add", "f="+addresses["f"])
		f.copyFiles("f")
		f.start("f")
		f.getsIn("e", "before")
		f.job("rotate the secret", f.rotate)
		f.job("replace the token", f.replaceToken)
		f.job("refuse old files", f.refuseOldFiles)

		f.finish()
	})
}

func (f *fleet) renew(expiry time.Time) {
	f.awaitOutput(expiryAlarm, "fleet")
	for _, id := range f.running() {
		if got := f.firstExpiry(id); got.Sub(expiry).Abs() > time.Second {
			f.T.Errorf("the metric of %s says %v, want %v", id, got, expiry)
		}
	}

	f.init("--renew")
	f.roll(f.running(), three)
	if time.Now().After(expiry) {
		f.T.Fatal("the certificates have expired before the renewal was done; on a slow machine, raise -expiry")
	}

	for _, id := range f.running() {
		if got := f.firstExpiry(id); got.Before(expiry.AddDate(2, 0, 0)) {
			f.T.Errorf("after the renewal, the metric of %s says %v", id, got)
		}
	}
	f.awaitNoWarning(expiryAlarm, "fleet")
}

var expiryMetric = regexp.MustCompile(`(?m)^tenure_certificate_expiry\S* (\S+)$`)

// firstExpiry returns the earliest expiry among a node's metrics.
func (f *fleet) firstExpiry(id string) time.Time {
	_, page, err := f.hosts[id].api.Load().Get(f.T.Context(), "/metrics")
	f.Check(err)

	var all []float64
	for _, match := range expiryMetric.FindAllSubmatch(page, -1) {
		seconds, err := strconv.ParseFloat(string(match[1]), 64)
		f.Check(err)
		all = append(all, seconds)
	}
	if len(all) == 0 {
		f.T.Fatalf("%s has no metric %s", id, expiryMetric)
	}

	return time.Unix(int64(slices.Min(all)), 0)
}

func (f *fleet) awaitNoWarning(pattern string, args ...string) {
	f.T.Helper()
	f.await(fmt.Sprintf("`tenure %s` no longer prints %q", strings.Join(args, " "), pattern), func() error {
		out, err := f.tenure(args...)
		if err == nil && regexp.MustCompile(pattern).MatchString(out) {
			return errors.New(out)
		}

		return err
	})
}

// passExpiry restarts two nodes afterwards, because an open connection never checks its certificate again.
func (f *fleet) passExpiry(expiry time.Time) {
	f.await("the old certificates have expired", func() error {
		if time.Since(expiry) < time.Second {
			return errors.New("it is too early")
		}

		return nil
	})

	for _, id := range []string{"a", "e"} {
		f.stop(id)
		f.start(id)
		f.awaitServers(three...)
	}
}

func (f *fleet) move() {
	const address = "10.0.0.33"
	f.init("--renew", "--node", "c="+address)
	f.stop("c")
	f.setAddress("c", address)
	f.copyFiles("c")
	f.start("c")
	f.awaitServers(three...)

	f.copyFiles("a", "b", "e") // for their next start
}

func (f *fleet) grow() {
	f.addServers("d", "g")
	f.must("server", "resize", "5")
	f.awaitServers(five...)
	f.awaitReplicas(five...)
}

// loseTwo kills the leader and another of the first servers.
func (f *fleet) loseTwo() []string {
	f.awaitNoWarning(noSpareAlarm, "fleet")
	leader := f.awaitServers(five...)
	if leader == "d" || leader == "g" {
		leader = "a"
		f.must("server", "lead", leader)
	}

	lost := []string{leader, without(three, leader)[0]}
	f.kill(lost...)
	f.awaitMail()
	f.awaitOutput(`(?s)voters +3 of 5 online.*`+noSpareAlarm, "fleet")

	return lost
}

// bringBack starts servers whose files still name three routes and three replicas.
func (f *fleet) bringBack(lost []string) {
	f.start(lost...)
	f.awaitServers(five...)
	f.awaitReplicas(five...)
	f.awaitNoWarning(noSpareAlarm, "fleet")
}

func (f *fleet) shrink() {
	if out, err := f.tenure("server", "resize", "3"); err == nil || !strings.Contains(out, "SERVER_ONLINE") {
		f.T.Fatalf("while five servers run, `resize 3` gives %v: %s", err, out)
	}

	f.stop(leaving...)
	f.must("server", "resize", "3")
	f.awaitServers(staying...)
	f.awaitReplicas(staying...)

	for _, id := range leaving {
		f.init("--remove", id)
	}
	f.copyFiles(f.running()...) // for their next start
}

// stopOne would stop the fleet if a server that has left still had a vote.
func (f *fleet) stopOne() {
	leader := f.awaitServers(staying...)
	f.stop(leader)
	f.awaitMail()
	f.start(leader)
	f.awaitServers(staying...)
}

func (f *fleet) removeNode() {
	earlier := len(f.logOf("e"))
	f.must("node", "remove", "e", "--reason", "a trial")
	f.hosts["e"].wanted = false
	f.endsAsRemoved("e", earlier)

	earlier = len(f.logOf("e"))
	f.launch("e")
	f.endsAsRemoved("e", earlier)

	f.init("--remove", "e")
}

// endsAsRemoved also reads the log after its earlier bytes, since any bad configuration has the same exit code.
func (f *fleet) endsAsRemoved(id string, earlier int) {
	f.T.Helper()
	h := f.hosts[id]
	f.Check(h.Wait(limit))
	if log := f.logOf(id)[earlier:]; h.ExitCode() != doNotRestart || !strings.Contains(log, "was removed from the fleet") {
		f.T.Fatalf("%s has ended with %d, want %d and word of its removal:\n%s", id, h.ExitCode(), doNotRestart, log)
	}
}

func (f *fleet) rotate() {
	f.init("--rotate-secret")
	f.roll(staying, staying)
	f.awaitEachServer("is at step 1 of rotating the secret")

	f.init("--rotate-secret")
	f.roll(staying, staying)
	f.awaitOutput(`(?m)still accepts the old one from (.*, )?f(,|$)`, "server", "ls")
	f.roll([]string{"f"}, staying) // only this step concerns a node without a replica
	f.awaitEachServer("is at step 2 of rotating the secret, and still accepts the old one")

	f.init("--rotate-secret")
	f.roll(staying, staying)
	f.awaitNoWarning("rotating", "server", "ls")
}

// awaitEachServer waits until each server's line in `tenure server ls` ends with the problem.
func (f *fleet) awaitEachServer(problem string) {
	f.T.Helper()
	for _, id := range staying {
		f.awaitOutput("(?m)^problem +"+id+" .*"+problem+"$", "server", "ls")
	}
}

// replaceToken retires the admin's token, which the removed node still has, without a restart or a pause in the mail.
func (f *fleet) replaceToken() {
	old := map[string]*client.Client{}
	token := rand.Text()
	for _, id := range f.running() {
		old[id] = f.hosts[id].api.Load()
		f.sh(`echo "admin:$2 admin" >>fleet/$1/tokens`, id, token)
	}
	f.copyFiles(f.running()...)
	f.Write("fleet/admin.token", token+"\n")
	f.connect()

	for _, id := range f.running() {
		f.sh(`sed -i "/$2/d" fleet/$1/tokens`, id, old[id].Token)
		f.copyFiles(id)
		f.await(id+" accepts only the new token", func() error {
			l := letter{id: "token-" + id, seat: seats[0]}
			if err := l.send(f.T.Context(), old[id]); err == nil || !strings.Contains(err.Error(), "does not accept the token") {
				return errors.Join(errors.New("the old one is not refused"), err)
			}

			return l.send(f.T.Context(), f.hosts[id].api.Load())
		})
	}
}

// underNewID returns the flags that start a host's old files as a new node.
func underNewID(id string) []string { return []string{"--node-id", id, "--data-dir", "data-" + id} }

func (f *fleet) getsIn(id, newID string) {
	f.launch(id, underNewID(newID)...)
	f.hosts[id].wanted = true
	f.awaitReady()
	f.stop(id)
}

// refuseOldFiles starts the removed node and the former servers, each with the files that it was left with.
func (f *fleet) refuseOldFiles() {
	f.staysOut("e", []string{"connect to the broker"}, underNewID("after")...) // it has tried every server by then
	f.staysOut("a", []string{"10.0.0.2:", "10.0.0.33:"}, underNewID("former")...)
	f.staysOut("g", []string{"10.0.0.2:", "10.0.0.33:", "10.0.0.4:"})

	f.awaitServers(staying...)
	f.awaitOutput(`voters +3 of 3 online`, "fleet")
}

// staysOut waits until the node has logged a refusal of its secret for each of its attempts, since it may fail to start
// for many other reasons.
func (f *fleet) staysOut(id string, attempts []string, flags ...string) {
	f.T.Helper()
	earlier := len(f.logOf(id))
	node := f.launch(id, append(flags, "--logging-level", "debug")...) // other levels limit the lines about connections
	defer node.Kill()

	f.await("the secret of "+id+" is refused", func() error {
		log := f.logOf(id)[earlier:]
		if strings.Contains(log, "msg=node_started") {
			f.T.Fatalf("the old files of %s have got in", id)
		}
		for _, attempt := range attempts {
			if !regexp.MustCompile(regexp.QuoteMeta(attempt) + ".*Authorization Violation").MatchString(log) {
				return fmt.Errorf("it has logged no refusal for %q", attempt)
			}
		}

		return nil
	})
}
