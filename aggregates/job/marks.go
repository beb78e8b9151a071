package job

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxMarks bounds the marks of one kind on a job.
const maxMarks = 3

// Summary is what lists and marks need of a job: its record without the values.
type Summary struct {
	Key, Handle, To, Tool string
	Kind                  events.JobKind
	State                 events.JobState
	Outcome               events.JobOutcome
	Approved, Spent       bool
	Queued                bool
	Asks                  bool // see AsksOnIssue
	Launch                int  // of a sandbox
	Created, Since        time.Time
	ApproveAfter          time.Time
	Thread                Thread
	Call                  string         // equal for approvals of the same call; "" for other jobs
	Requested             string         // the same for the call that was asked for, if the approver has changed that; else ""
	Taking                *TakingSummary // nil for other kinds
}

// Summarize returns the summary of j, whose call has that key.
func Summarize(j Record, call string) *Summary {
	_, blank := BlankedCall(j)
	return &Summary{
		Key: j.Key, Handle: j.Handle, To: j.To, Tool: j.Tool, Kind: j.Kind, State: j.State, Outcome: j.Outcome,
		Approved: j.Approved, Spent: j.Spent || blank, Launch: j.Sandbox.Launch, Created: j.Created, Since: j.Since, Thread: ThreadOf(j), Call: call,
		Taking: summarizeTaking(j), Queued: j.Queued, Asks: AsksOnIssue(j), ApproveAfter: j.ApproveAfter,
	}
}

// Older orders summaries by age.
func Older(a, b *Summary) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Key, b.Key)) }

// ID returns the job's id.
func (s *Summary) ID() string { return Record{Key: s.Key}.ID() }

// Record returns as much of the job's record as rights on it depend on.
func (s *Summary) Record() Record {
	j := Record{Key: s.Key, Handle: s.Handle, Kind: s.Kind, State: s.State, To: s.To}
	if s.Taking != nil {
		j.By, j.Taking = s.Taking.By, &events.JobTaking{Escalated: s.Taking.Escalated}
	}
	return j
}

// Made reports whether the job's call was made, or may have been. A call that failed may have had an effect too.
func (s *Summary) Made() bool { return s.Spent }

// Waits reports whether the job's call is yet to be decided or made.
func (s *Summary) Waits() bool {
	return WaitsForPerson(s.Kind, s.State) || (s.Approved && !s.Spent && s.State != events.JobEnded)
}

// Approvals finds the approvals that a person who decides another should know of.
type Approvals struct {
	byCall   map[string][]*Summary
	byThread map[threadTool][]*Summary
}

type threadTool struct {
	handle, tool string
	thread       Thread
}

func threadToolOf(s *Summary) threadTool {
	t := s.Thread
	if t.Schedule != "" || t.OfSender {
		t.Conversation = "" // without one of its own, each job is a conversation
	}
	return threadTool{s.Handle, s.Tool, t}
}

// NewApprovals indexes jobs, which are sorted oldest first.
func NewApprovals(jobs []*Summary) Approvals {
	a := Approvals{map[string][]*Summary{}, map[threadTool][]*Summary{}}
	for _, s := range jobs {
		if s.Call != "" && (s.Made() || s.Waits()) {
			a.byCall[s.Call] = append(a.byCall[s.Call], s)
			if s.Requested != "" && s.Requested != s.Call { // whoever is asked for it again must know what came of it
				a.byCall[s.Requested] = append(a.byCall[s.Requested], s)
			}
			a.byThread[threadToolOf(s)] = append(a.byThread[threadToolOf(s)], s)
		}
	}
	return a
}

// Like returns the newest other approvals, on any seat, whose same call was made or waits, and those of the job's
// thread that call its tool with other arguments.
func (a Approvals) Like(s *Summary) (made, waiting, similar []*Summary) {
	newest := func(all []*Summary, keep func(*Summary) bool) (found []*Summary) {
		for _, other := range slices.Backward(all) {
			if other.Key != s.Key && keep(other) {
				if found = append(found, other); len(found) == maxMarks {
					break
				}
			}
		}
		return found
	}
	return newest(a.byCall[s.Call], (*Summary).Made), newest(a.byCall[s.Call], (*Summary).Waits),
		newest(a.byThread[threadToolOf(s)], func(other *Summary) bool { return other.Call != s.Call && other.Requested != s.Call })
}
