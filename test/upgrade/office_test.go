package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// officeRoles use what level 2 stores: jobs of each kind, usage and a schedule.
const officeRoles = `  - {handle: ada, kind: human}
  - {handle: clerk, runner: $order, servers: [shop], approve: [shop__order], supervisor: ada}
  - {handle: asker, runner: $ask}
  - {handle: builder, runner: $build, sandbox: $sandbox}
  - {handle: payer, runner: $pay, budget: {usd: {month: 100}}}
  - {handle: clock, runner: $note, schedules: [{name: tick, every: 5s}]}
`

// officeJobs names the seat that opens each kind of job.
var officeJobs = map[string]string{"approval": "clerk", "question": "asker", "sandbox": "builder"}

var (
	jobID      = regexp.MustCompile(`job-[0-9a-f]+`)
	orderedFor = regexp.MustCompile(`"for":"([\w-]+)"`)
)

// openJob returns the job on which a seat suspends for a mail. It sends the mail, which changes nothing the second time.
// That repeat is refused if a release has completed the mail, and has ended before the record of its turn was written.
func (n *node) openJob(seat, mail string, flags ...string) string {
	n.t.Helper()
	out, err := n.try(n.t.Context(), n.build, "send "+seat+" --id "+mail+" --wait "+strings.Join(flags, " "))
	if err != nil && strings.Contains(fmt.Sprint(out, err), "no longer known") {
		return jobID.FindString(n.do("turn explain "+seat+" "+mail+" -o json", `"job-`))
	}
	if err != nil || !jobID.MatchString(out) {
		n.t.Fatalf("the mail %s to %s has opened no job: %s, %v", mail, seat, out, err)
	}

	return jobID.FindString(out)
}

// ordered lists the mail for which the shop was called.
func (s site) ordered() (ids []string) {
	for _, m := range orderedFor.FindAllStringSubmatch(strings.Join(s.lines("orders"), "\n"), -1) {
		ids = append(ids, m[1])
	}
	return ids
}

// storeOffice leaves, under a name, an open job of each kind, a charge, a task, a page with two versions and a
// file. The schedule has fired, and its seat is paused so that no crash cuts its turn.
func (n *node) storeOffice(name string) {
	ticks := len(n.lines("clock"))
	n.write("hold", "")
	for _, seat := range officeJobs {
		n.openJob(seat, name)
	}
	n.do("send payer --id " + name + " --wait")
	n.do("task add 'Mend the roof " + name + "' --label " + name)
	n.do("page put " + name + ".md --file agent.sh")
	n.do("page put " + name + ".md --file shop.sh --version 1")
	n.write("blob", strings.Repeat("\xff\x00"+name, 1<<16)) // several chunks
	n.do("file put " + name + ".bin --file blob")
	eventually(n.t, "the sandbox runs", func() bool { return slices.Contains(n.lines("launches"), name) })
	eventually(n.t, "the schedule fires", func() bool { return len(n.lines("clock")) > ticks })
	n.do("seat pause clock --reason r")
}

// finishOffice checks that what storeOffice left is there, and brings its jobs and its task to an end.
func (n *node) finishOffice(name, sandboxOutcome string) {
	jobs := map[string]string{}
	for kind, seat := range officeJobs {
		jobs[kind] = n.openJob(seat, name)
	}
	n.do("job show "+jobs["approval"]+" -o json", `"WAITING"`, `"for": "`+name+`"`, `"to": "ada"`)
	n.do("job show "+jobs["question"]+" -o json", `"WAITING"`, "Which size?")
	if slices.Contains(n.ordered(), name) {
		n.t.Errorf("the order %s was made before its approval", name)
	}
	n.do("job approve " + jobs["approval"])
	n.do("job answer " + jobs["question"] + " A2")
	if err := os.Remove(filepath.Join(n.dir, "hold")); err != nil {
		n.t.Fatal(err)
	}
	for kind, outcome := range map[string]string{"approval": "made", "question": "answered", "sandbox": sandboxOutcome} {
		n.await("job show "+jobs[kind]+" -o json", `"COMPLETED"`)
		if want := officeJobs[kind] + " " + name + " " + outcome; !slices.Contains(n.lines("resumed"), want) {
			n.t.Errorf("resumed: %q, want %q among them", n.lines("resumed"), want)
		}
	}

	n.await("usage payer --window month -o json", fmt.Sprintf(`"usd": %d,`, len(n.lines("payer"))))
	n.await("search 'roof "+name+"'", "Mend the roof "+name)
	n.do("task claim --as ada --label "+name+" -o json", "Mend the roof "+name, `"doing"`)
	n.do("page get "+name+".md --version 1", "agent.sh BEHAVIOUR")
	n.do("page get "+name+".md", "shop.sh DIR")
	if got := n.do("file get " + name + ".bin"); got != strings.Repeat("\xff\x00"+name, 1<<16) {
		n.t.Errorf("the file %s has changed, and has %d bytes", name, len(got))
	}
	n.do("schedule ls -o json", `"lastDue": "`)
	n.do("seat resume clock --reason r")
}

// wantOfficeWorkedOnce checks what the programs have seen of the finished offices of those names.
func (n *node) wantOfficeWorkedOnce(names ...string) {
	wantOnce(n.t, "orders", n.ordered(), names)
	for _, witness := range []string{"clerk", "asker", "builder", "payer", "launches"} {
		wantOnce(n.t, witness, n.lines(witness), names)
	}
	if resumed := n.lines("resumed"); len(resumed) != len(names)*len(officeJobs) {
		n.t.Errorf("resumed: %q, want each job once", resumed)
	}
	ticks := len(n.lines("clock"))
	eventually(n.t, "the schedule goes on", func() bool { return len(n.lines("clock")) > ticks+1 })
	seen := n.lines("clock")
	wantOnce(n.t, "due times", seen, seen)
}
