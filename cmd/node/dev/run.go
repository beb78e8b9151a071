package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/node"
)

// Limits of a fleet's start and of its end after a failed one.
const (
	lockWait = 10 * time.Second // for a fleet before this one that is still stopping
	// readyWithin bounds a start: a new cluster elects its leaders for 10 s, and
	// opening its streams has 45 s of its own.
	readyWithin = 90 * time.Second
	readyAgain  = 100 * time.Millisecond // /ready answers at once: ask again
	readyAnswer = 2 * time.Second
	endWithin   = 15 * time.Second // of the nodes beside one that did not start
	bannerFor   = time.Second      // how long a banner waits for whoever reads it
)

// fleetRun is `tenure dev --nodes N` at work.
type fleetRun struct {
	dir     string
	company []string // arguments of run
	nodes   []*member
	sup     *supervisor
	signals <-chan os.Signal // the first one ends the command's context too
	quiet   chan *child      // gets each that has given its seats back
}

// fleetStart is what a fleet is started with.
type fleetStart struct {
	nodes      int
	dir        string
	ephemeral  bool
	listen     string
	ttlSeconds int
	doc        *roster.Document
	triggers   triggerOptions
}

// runFleet runs a fleet of processes until ctx ends.
func runFleet(ctx context.Context, f fleetStart, stdout, stderr io.Writer) error {
	acme, err := company.Parse(f.doc.Name, f.doc.Text)
	if err != nil {
		return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}
	lock, err := broker.LockDir(ctx, f.dir, lockWait)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Release() }()
	if err := node.MakePrivate(f.dir, slog.New(slog.NewTextHandler(stderr, nil))); err != nil {
		return err
	}
	plan, err := readFleetPlan(f.dir)
	if err == nil && plan == nil {
		plan, err = newFleetPlan(ctx, f.nodes)
	}
	if err != nil {
		return err
	}
	nodes, err := members(plan, f)
	if err != nil {
		return err
	}
	if err := writeFleet(f.dir, plan, nodes, f.doc); err != nil {
		return err
	}
	signals := make(chan os.Signal, 3)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	defer signal.Stop(signals)
	r := &fleetRun{dir: f.dir, company: []string{"--company", fleetCompanyFile(f.dir)}, nodes: nodes, sup: newSupervisor(stderr), signals: signals, quiet: make(chan *child, maxChildren)}
	defer r.sup.close()
	if f.doc.First {
		r.company = append(r.company, "--company-if-none")
	}
	if err := r.start(ctx); err != nil {
		if ctx.Err() != nil { // told to stop while it was starting
			return r.stop()
		}
		_ = r.end(endWithin) // why it did not start is what matters
		return err
	}
	if now, err := companyAt(ctx, r.nodes[0].at); err == nil {
		acme = now // a fleet that has a company keeps it
	}
	asyncwriter.Within(bannerFor, func() { fmt.Fprint(stdout, r.banner(f, acme)) })
	return r.attend(ctx)
}

// What the supervisor reads in the nodes' logs. An agent's output is in them too, further on in a line.
var (
	servingLine  = lazy.Regexp(`^time=\S+ level=INFO msg=node_started .*api=(\S+)`)
	hooksLine    = lazy.Regexp(`^time=\S+ level=INFO msg=hooks_listening .*addr=(\S+)`)
	returnedLine = lazy.Regexp(`^time=\S+ level=INFO msg=node_seats_returned `)
)

// start starts every node and waits until all are ready; at the first that is
// not, it says why.
func (r *fleetRun) start(ctx context.Context) error {
	env := fleetEnviron(os.Environ())
	for _, n := range r.nodes {
		n.child = &child{name: n.id, end: n.gone, line: func(line string) { r.hears(n, line) }}
		if err := r.sup.start(n.child, env, append([]string{"run", "--supervised", "--config", n.file}, r.company...)...); err != nil {
			return err
		}
		if err := n.here(); err != nil {
			return fmt.Errorf("data directory %s: %w", n.dir, display.PathError(err))
		}
	}
	starting, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	g, starting := errgroup.WithContext(starting)
	for _, n := range r.nodes {
		g.Go(func() error { return n.awaitReady(starting) })
	}
	return g.Wait()
}

// hears takes in a line of a node's log.
func (r *fleetRun) hears(n *member, line string) {
	if m := servingLine.FindStringSubmatch(line); m != nil {
		select {
		case n.url <- m[1]:
		default:
		}
	}
	if m := hooksLine.FindStringSubmatch(line); m != nil {
		n.hooks.Store(&m[1])
	}
	if !returnedLine.MatchString(line) {
		return
	}
	select {
	case <-n.child.quiet: // it has said so before
	default:
		close(n.child.quiet)
		r.quiet <- n.child
	}
}

// awaitReady waits until the node serves and says that it is ready, or until it was told to stop alone:
// then attend lets it go.
func (n *member) awaitReady(ctx context.Context) error {
	var url string
	select {
	case url = <-n.url:
	case <-n.child.quiet:
		return nil
	case <-n.child.done:
		return n.didNotStart()
	case <-ctx.Done():
		return fmt.Errorf("%s did not serve within %v; its log says what it waits for: %w", n.id, readyWithin, ctx.Err())
	}
	n.at = url
	if err := n.serves(url); err != nil {
		return fmt.Errorf("data directory %s: %w", n.dir, display.PathError(err))
	}
	api, err := client.New(url, readyAnswer)
	if err != nil {
		return err
	}
	defer api.Close()
	again := time.NewTicker(readyAgain)
	defer again.Stop()
	for !api.Ready(ctx) {
		select {
		case <-again.C:
		case <-n.child.quiet:
			return nil
		case <-n.child.done:
			return n.didNotStart()
		case <-ctx.Done():
			return fmt.Errorf("%s was not ready within %v; %s/ready says what is missing: %w", n.id, readyWithin, url, ctx.Err())
		}
	}
	return nil
}

// companyAt reads the company in force from the node at url.
func companyAt(ctx context.Context, url string) (company.Company, error) {
	api, err := client.New(url, readyAnswer)
	if err != nil {
		return company.Company{}, err
	}
	defer api.Close()
	api.OwnToken(statedir.Token)
	type answered struct {
		Company struct {
			Document string `json:"document"`
		} `json:"company"`
	}
	got, err := client.Ask[answered](ctx, api, `{ company { document } }`, nil)
	if err != nil {
		return company.Company{}, err
	}
	return company.ParseApplied(url, []byte(got.Company.Document))
}

func (n *member) didNotStart() error {
	err := fmt.Errorf("%s did not start: %s", n.id, n.child.how())
	if code := n.child.cmd.ProcessState.ExitCode(); code > 0 {
		return &exitcode.Error{Code: code, Err: err}
	}
	return err
}

// attend says which nodes end, and ends the others when ctx does.
func (r *fleetRun) attend(ctx context.Context) error {
	for ended := 0; ended < len(r.nodes); {
		select {
		case c := <-r.sup.ended:
			r.sup.out.say(r.obituary(c))
			ended++
		case c := <-r.quiet: // it was told to stop alone: the others serve the log
			_ = c.hold.Close()
		case <-ctx.Done():
			return r.stop()
		}
	}
	return errors.New("every node of the fleet has ended")
}

func (r *fleetRun) stop() error {
	r.sup.out.say("stopping: each node gives its seats back, turns in flight first; a second signal does it at once, a third kills\n")
	return r.end(0)
}

// end stops what runs. A node that has given its seats back goes on serving the
// log until all others have: one server alone could not even record that it
// gives a seat back. After limit, unless it is 0, or at the third signal all are
// killed.
func (r *fleetRun) end(limit time.Duration) error {
	var running []*child
	for _, c := range r.sup.children {
		if !c.ended() {
			running = append(running, c)
		}
	}
	if !r.sup.stop(r.signals, limit) {
		return errors.New("killed before every node had given its seats back; those are free after one lease TTL")
	}
	var failed error
	for _, c := range running {
		if !c.cmd.ProcessState.Success() {
			failed = errors.Join(failed, fmt.Errorf("%s stopped with %s", c.name, c.how()))
		}
	}
	return failed
}
