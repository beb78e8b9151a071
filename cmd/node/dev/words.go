package dev

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// banner says where the node is and what to try.
func (f *options) banner(w io.Writer, url, hooks string, c company.Company) {
	fmt.Fprintf(w, `
Tenure is running: %s, one node.

  API    %s/graphql
%[7]s  data   %[3]s

Four things to try in another terminal:

  %[4]s open
  %[4]s send %[5]s --data '{"text":"hello"}' --wait
  %[4]s event tail --type turn-completed --after 0
  %[4]s audit

%[6]sCtrl-C gives the seats back and stops.

`, companyWords(c), url, kept(f.dataDir, f.ephemeral), asking(url), aSeat(c), demoHint(c), chatLines("  chat   ", hooks, c))
}

// banner says where the nodes are and what to try.
func (r *fleetRun) banner(f fleetStart, c company.Company) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\nTenure is running: %s, %d nodes.\n\n", companyWords(c), len(r.nodes))
	for _, n := range r.nodes {
		role := "client"
		if n.carriesLog {
			role = "carries the log"
		}
		fmt.Fprintf(&b, "  %-8s %s/graphql  %s\n", n.id, n.at, role)
	}
	b.WriteString(chatLines("  chat     ", r.nodes[0].hooksAddr(), c))
	fmt.Fprintf(&b, `  data     %s

Four things to try in another terminal:

  %[2]s open
  %[2]s send %[3]s --data '{"text":"hello"}' --wait
  %[2]s node ls
  %[2]s audit

%[6]sThen kill a node, and see the others take its seats:

  kill -9 $(cat %[4]s)

The log works while two of %[5]s run. A killed node stays down; how to bring it
back is said here. Ctrl-C gives the seats back and stops all.

`, kept(r.dir, f.ephemeral), asking(r.nodes[0].at), aSeat(c), shellQuote(filepath.Join(r.nodes[1].dir, "pid")), r.carriers(), demoHint(c))
	return b.String()
}

// demoHint announces what the demo company does by itself. The demo in an older data directory does nothing.
func demoHint(c company.Company) string {
	for _, seat := range c.AgentSeats() {
		if len(seat.Schedules) > 0 && len(seat.Approve) > 0 && slices.Contains(seat.Runner.Exec.Program, "demo-agent") {
			return "Within a minute, " + seat.Handle + " adds a task and asks for your approval in the console.\n\n"
		}
	}
	return ""
}

// carriers names the nodes that carry the log.
func (r *fleetRun) carriers() string {
	var ids []string
	for _, n := range r.nodes {
		if n.carriesLog {
			ids = append(ids, n.id)
		}
	}
	return strings.Join(ids, ", ")
}

// kept says where the data is, and whether it stays.
func kept(dir string, ephemeral bool) string {
	if ephemeral {
		return dir + " (removed at the end)"
	}
	return dir
}

// asking is how this program is called to ask the node at url.
func asking(url string) string {
	call := shellQuote(os.Args[0])
	if url != "http://"+nodeconfig.Default().API.Listen {
		call += " --addr " + url
	}
	return call
}

// companyWords is a company in a few words.
func companyWords(c company.Company) string {
	return fmt.Sprintf("company %s, %s", c.Name, display.Count(len(c.AgentSeats()), "seat"))
}

// aSeat is a seat to try things on: the demo company's writer, or one that is there.
func aSeat(c company.Company) string {
	seats := c.AgentSeats()
	switch {
	case len(seats) == 0:
		return "SEAT"
	case slices.ContainsFunc(seats, func(s company.Role) bool { return s.Handle == "writer" }):
		return "writer"
	}
	return seats[len(seats)-1].Handle
}

// obituary says that a node has ended and how to bring it back.
func (r *fleetRun) obituary(c *child) string {
	for _, n := range r.nodes {
		if n.child != c {
			continue
		}
		how := c.cmd.ProcessState.String()
		return fmt.Sprintf("%s has ended (%s) and is not restarted; the others take its seats while two of %s run. To bring it back, in another terminal:\n\n  %s run --config %s\n\n"+
			"It takes its share of the seats again. It is yours to stop: Ctrl-C here does not end it.\n\n",
			n.id, how, r.carriers(), shellQuote(os.Args[0]), shellQuote(n.file))
	}
	return ""
}
