package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

var desks = []string{"d1", "d2", "d3"}

// builders has a seat for each round of an upgrade, because a seat takes no further mail while its sandbox runs.
var builders = []string{"b1", "b2", "b3"}

// approval is a job that a desk has opened for a mail.
type approval struct {
	desk, mail, job string
	denied          bool
}

// open has a desk ask for an approval. Every fourth is to be denied.
func (c *cluster) open(prefix string, i int) approval {
	a := approval{desk: desks[i%len(desks)], mail: fmt.Sprint(prefix, "-", i), denied: i%4 == 3}
	out := c.insist("send " + a.desk + " --id " + a.mail + " --wait=20s")
	if a.job = jobID.FindString(out); a.job == "" {
		c.t.Errorf("the mail %s has opened no job: %s", a.mail, out)
	}
	return a
}

func (c *cluster) decide(a approval) {
	verb := "approve"
	if a.denied {
		verb = "deny"
	}
	c.insist("job " + verb + " " + a.job + " --reason r")
}

// settle decides approvals, and waits until their desks have been resumed.
func (c *cluster) settle(approvals []approval) {
	for _, a := range approvals {
		c.decide(a)
	}
	for _, a := range approvals {
		c.insist("job wait " + a.job + " --timeout 20s")
	}
}

// keepApproving opens approvals, and decides each a few approvals later. stop settles the rest, and returns all.
func (c *cluster) keepApproving() (stop func() []approval) {
	const waiting = 4
	var all []approval
	halt := c.meanwhile(250*time.Millisecond, func(i int) {
		if all = append(all, c.open("steady", i)); i >= waiting {
			c.decide(all[i-waiting])
		}
	})
	return func() []approval {
		halt()
		c.settle(all[max(0, len(all)-waiting):])
		return all
	}
}

// launch has a builder start a sandbox, whose command runs until endSandboxes. The mail's id is the builder's handle.
func (c *cluster) launch(builder string) {
	c.write("hold", "")
	c.insist("send " + builder + " --id " + builder)
	eventually(c.t, "the sandbox runs", func() bool { return slices.Contains(c.lines("launches"), builder) })
}

// endSandboxes lets the builders' commands end, and checks that each ran once and that its job has its output. It
// returns the lines that the builders' resumed turns must write.
func (c *cluster) endSandboxes() (resumed []string) {
	if err := os.Remove(filepath.Join(c.dir, "hold")); err != nil {
		c.t.Fatal(err)
	}

	for _, builder := range builders {
		c.nodes[0].await("job show "+c.nodes[0].openJob(builder, builder), "built "+builder)
		resumed = append(resumed, builder+" "+builder+" done")
	}
	wantOnce(c.t, "launches", c.lines("launches"), builders)

	return resumed
}

// wantDecidedOnce checks what the shop and the desks have seen: one turn for each mail, one call for each that
// was approved, and one resumed turn with the decision. Other jobs must have resumed one turn for each line of resumed.
func (c *cluster) wantDecidedOnce(all []approval, resumed []string) {
	eventually(c.t, "no job is open", func() bool { return c.nodes[0].do("job ls -o jsonl") == "" })
	var mail, worked, orders []string
	for _, a := range all {
		outcome := "denied"
		if !a.denied {
			outcome, orders = "made", append(orders, a.mail)
		}
		mail, resumed = append(mail, a.mail), append(resumed, a.desk+" "+a.mail+" "+outcome)
	}
	for _, desk := range desks {
		worked = append(worked, c.lines(desk)...)
	}
	wantOnce(c.t, "turns", worked, mail)
	wantOnce(c.t, "orders", c.ordered(), orders)
	wantOnce(c.t, "resumed turns", c.lines("resumed"), resumed)
	c.t.Logf("%d approvals, %d orders", len(all), len(orders))
}

// jobRoles returns the desks and the builders.
func jobRoles() (roles string) {
	for _, builder := range builders {
		roles += "  - {handle: " + builder + ", runner: $build, sandbox: $sandbox}\n"
	}
	for _, desk := range desks {
		roles += "  - {handle: " + desk + ", runner: $order, servers: [shop], approve: [shop__order]}\n"
	}
	return roles
}

// upgradeUnderApprovals takes the nodes from a release to this build one at a time under mail and approvals, back, and
// forward again. Then it raises the level and applies file. Approvals are opened and decided throughout. Besides, some
// are opened while every node runs one build, and wait until every node runs the other, or until the level has risen.
// Each round first launches a sandbox, whose command runs until the level has risen.
func (c *cluster) upgradeUnderApprovals(release build, file string, mixed func(*node)) {
	finishMail, stopApproving := c.sendMail(), c.keepApproving()

	var all []approval
	openSome := func(prefix string) (some []approval) {
		for i := range 4 {
			some = append(some, c.open(prefix, i))
		}
		all = append(all, some...)
		return some
	}
	oldest := openSome("oldest")
	for round, b := range []build{current, release, current} {
		waiting := openSome(fmt.Sprint("round", round))
		c.launch(builders[round])
		c.roll(b, mixed)
		c.settle(waiting)
	}
	c.upgrade(file)
	c.settle(oldest)

	built := c.endSandboxes()

	finishMail()
	c.wantDecidedOnce(append(all, stopApproving()...), built)
}
