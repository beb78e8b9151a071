package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// maxNamed is how many subjects of one kind a message names.
const maxNamed = 10

const timeLayout = "2 Jan 15:04 MST"

// wording has the kinds in the order of a message, the gravest first.
var wording = []struct {
	kind                Kind
	title, began, ended string
	advice              string
}{
	{NodeLost, "lost node", "Lost nodes", "Nodes no longer missing", "Start them again; `tenure fleet` shows the nodes."},
	{Unserved, "unserved seat", "Seats unserved for five minutes", "Seats no longer unserved", "`tenure seat explain SEAT` says why."},
	{Failing, "failing seat", "Seats failing for five minutes", "Seats no longer failing", "`tenure seat show SEAT` says why."},
	{Dependency, "failing service", "Failing", "Alarms that have ended (repaired, marked as seen, or no longer in use)", "Home and `tenure fleet` show the alarms."},
	{CapReached, "cap reached", "Caps reached", "Caps with room again", "Mail waits until the cap resets or is raised."},
	{CapLow, "cap at 80%", "Caps at 80% or more", "Caps below 80% again", "`tenure usage` shows who used them."},
	{Allowance, "allowance reached", "Allowances reached", "Allowances not reached for an hour", "If these are real customers, raise `allowance` in the role."},
	{Parked, "parked mail", "Seats with parked mail", "Seats without parked mail now", "Replay or drop it on the console's Mail screen."},
	{JobStuck, "stuck job", "Stuck jobs", "Jobs no longer stuck", "`tenure job show JOB` says why."},
}

// compose returns a message in plain text. It has only names and numbers: an error's text could quote a customer, or
// be made to look like ours. It says when it was made, because retries can delay it past a later one.
func compose(began, ended changes, found Findings, now time.Time) (subject, text string) {
	var alerts, resolved, lines, endLines, heads []string
	for _, w := range wording {
		if subjects := began.of(w.kind); len(subjects) > 0 {
			alerts = append(alerts, w.title)
			lines = append(lines, fmt.Sprintf("%s: %s. %s", w.began, list(subjects, found[w.kind]), w.advice))
		}
		if subjects := ended.of(w.kind); len(subjects) > 0 {
			resolved = append(resolved, w.title)
			endLines = append(endLines, fmt.Sprintf("%s: %s.", w.ended, list(subjects, nil)))
		}
	}
	if len(alerts) > 0 {
		heads = append(heads, "Alert: "+strings.Join(alerts, ", "))
	}
	if len(resolved) > 0 {
		heads = append(heads, "Resolved: "+strings.Join(resolved, ", "))
	}
	return strings.Join(heads, ". "), strings.Join(slices.Concat(lines, endLines, []string{"As of " + now.Format(timeLayout) + "."}), "\n\n")
}

// of returns the subjects to name. A cap that crosses both marks at once is named only for the higher one.
func (c changes) of(kind Kind) []string {
	if kind != CapLow {
		return c[kind]
	}
	return slices.DeleteFunc(slices.Clone(c[kind]), func(subject string) bool { return slices.Contains(c[CapReached], subject) })
}

func list(subjects []string, findings map[string]Finding) string {
	var named []string
	for _, subject := range subjects[:min(len(subjects), maxNamed)] {
		name := subject
		if detail := findings[subject].Detail; detail != "" {
			name += " (" + detail + ")"
		}
		named = append(named, name)
	}
	text := strings.Join(named, ", ")
	if more := len(subjects) - len(named); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if len(findings) > maxTracked {
		text += fmt.Sprintf(", of %d in all", len(findings))
	}
	return text
}
