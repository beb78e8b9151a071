package job

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Why a launch starts afresh.
const (
	AfreshNone      = "no checkpoint had been saved"
	AfreshGone      = "its checkpoint is gone or damaged"
	AfreshMoved     = "its branch has moved since its checkpoint"
	AfreshRefused   = "its work could not be pushed, and the base branch has moved since"
	AfreshStartLost = "the base branch no longer has the commit from which its work started"
	AfreshLevel     = "starting from a failed job's work needs feature level 7"
)

// A Checkpoint is the content of the one blob that has a job's saved work.
//
// Blobs have no fence, so it carries its own: a stored one is only replaced by one that is After it. Before a retry is launched, the
// checkpoint is handed over to it, as its number 0. From then on no earlier launch can replace it, whichever holder copies that.
type Checkpoint struct {
	Launch int `json:"launch"`
	Number int `json:"number"` // within the launch

	At     time.Time      `json:"at,omitzero"`      // when Work was made
	Push   events.JobPush `json:"push,omitzero"`    // the Ref, Old and Start of the launch that made it
	Afresh string         `json:"afresh,omitempty"` // why there is no Work
	Work   []byte         `json:"-"`                // only a sandbox opens it
}

// After reports whether c may replace old.
func (c Checkpoint) After(old Checkpoint) bool {
	return cmp.Or(cmp.Compare(c.Launch, old.Launch), cmp.Compare(c.Number, old.Number)) > 0
}

// Encode returns one line of JSON, and then the work.
func (c Checkpoint) Encode() []byte {
	header, _ := json.Marshal(c) // its time was read from JSON
	return append(append(header, '\n'), c.Work...)
}

// DecodeCheckpoint returns the zero value for anything that Encode has not made.
func DecodeCheckpoint(blob []byte) (c Checkpoint) {
	header, work, found := bytes.Cut(blob, []byte{'\n'})
	if !found || json.Unmarshal(header, &c) != nil {
		return Checkpoint{}
	}
	c.Work = work

	return c
}

// KeepsCheckpoint reports whether j has failed with saved work, which stays for the next job for as long as its record does.
func KeepsCheckpoint(j Record) bool { return mayBeContinued(j) && !j.Checkpoint.Saved.IsZero() }

// mayBeContinued reports whether j has failed, and a later job of its conversation or schedule could go on with its work.
func mayBeContinued(j Record) bool {
	hasNext := j.Push.Ref != "" && j.Conversation != "" // an erasure takes its conversation
	failed := j.Outcome != "" && RunOf(j).Failed && !j.Push.Pushed
	unwanted := j.End == events.JobCancelled || j.End == events.JobSeatRemoved

	return hasNext && failed && !unwanted && !isDeadEnd(j)
}

// isDeadEnd reports whether j is a proposal whose work no later one may start from.
func isDeadEnd(j Record) bool {
	suspect := proposesOnSchedule(j) && j.Checkpoint.Inherited                // that work may be why it has failed, and would then fail every run
	startUnknown := IsProposal(j) && j.Push.Old != "" && branchStart(j) == "" // older releases did not record it

	return suspect || startUnknown
}

func proposesOnSchedule(j Record) bool { return IsProposal(j) && j.Schedule != "" }

// branchStart returns the commit of the base branch from which a proposal had started when it made its branch and asked, or "".
func branchStart(j Record) (start string) {
	for _, e := range j.Exchanges {
		start = cmp.Or(e.Start, start)
	}

	return start
}

// ForgetRefused is for a job whose work was refused. Nobody tells a schedule's next run to undo such work, so that does not get it.
func ForgetRefused(j Record) Record {
	if proposesOnSchedule(j) && !j.Checkpoint.Saved.IsZero() {
		j.Checkpoint.Saved = time.Time{}
		j.Checkpoint.Skipped = "it could make the schedule's next run fail too"
	}

	return j
}

const unlessChanged = "somebody has changed the branch or rewritten its base"

// sayKept tells those who read why j has failed what becomes of its work.
func sayKept(j Record) Record {
	say := func(sentence string) { j.Why = strings.TrimSuffix(j.Why, ".") + ". " + sentence + "." }

	if mayBeContinued(j) && j.Checkpoint.Skipped != "" {
		say("The newest work is not kept, because " + j.Checkpoint.Skipped)
	}
	if KeepsCheckpoint(j) {
		next := "The next run in this conversation starts from it, unless "
		if proposesOnSchedule(j) {
			next = "The schedule's next run starts from it, unless a later run has already begun, or "
		}
		say("The saved work is kept for seven days. " + next + unlessChanged)
	}

	return j
}

// SayNeedsLevel adds to a failed job's reason that another job can use its work only from level 7.
func SayNeedsLevel(j Record) Record {
	if strings.HasSuffix(j.Why, unlessChanged+".") {
		j.Why += " Starting from it needs feature level 7, so run `tenure fleet upgrade` first."
	}

	return j
}

// Predecessor returns the job that has last worked on the branch ref of a repository for the issue of j, if it keeps a checkpoint.
// Each proposal has a branch of its own, and anybody can name its conversation, so it follows the last one for the same customer.
// The runs of a schedule follow only each other.
func Predecessor(jobs []*Record, j Record, repository, ref string) (last Record, found bool) {
	j.Push.Ref = ref
	for _, other := range jobs {
		sameCustomer := other.Sender == j.Sender && other.Baggage.Party == j.Baggage.Party
		sameIssue := other.Conversation == j.Conversation && other.Push.Ref == ref
		sameProposals := IsProposal(j) && IsProposal(*other) && sameCustomer && sameSeries(*other, j)
		if (sameIssue || sameProposals) && RepositoryURL(other.Spec) == repository && other.Created.After(last.Created) {
			last = *other
		}
	}

	return last, KeepsCheckpoint(last)
}

// RepositoryURL returns "" if there is no sandbox, or if it has no repository.
func RepositoryURL(spec *events.SandboxSpec) string {
	if spec == nil || spec.Repository == nil {
		return ""
	}

	return spec.Repository.URL
}

// sameSeries reports whether two jobs have the same schedule or none, and one conversation. If a schedule names no conversation,
// each run has its own id as that.
func sameSeries(a, b Record) bool {
	unnamed := a.Schedule != "" && a.Conversation == a.ID() && b.Conversation == b.ID()
	return a.Schedule == b.Schedule && (unnamed || a.Conversation == b.Conversation)
}

// HandOver returns what the next launch of j gets of the stored checkpoint. now is where that launch would start afresh.
func HandOver(j Record, stored Checkpoint, now events.JobPush) Checkpoint {
	retry := j.Outcome == "" // otherwise the launch is that of the next job
	if !retry && IsProposal(j) && stored.Push.Old != "" {
		// The next proposal has a new branch. What j has pushed becomes part of its work, and is checked again.
		stored.Push = events.JobPush{Start: branchStart(j)}
	}

	c := stored
	c.Launch = j.Sandbox.Launch + 1
	c.Number = 0

	// An older one was not handed over to the last launch, so it may have what a lost launch did after its loss.
	usable := len(stored.Work) > 0 && stored.Launch >= j.Sandbox.Launch
	var why string
	switch {
	case stored.Launch == c.Launch && !usable: // an earlier try at this launch has decided
		return c
	case !usable && j.Checkpoint.Saved.IsZero():
		why = AfreshNone
	case !usable:
		why = AfreshGone
	case (retry && stored.Push.Ref != now.Ref) || stored.Push.Old != now.Old:
		why = AfreshMoved
	case retry && j.Push.New != "" && stored.Push.Start != now.Start: // the forge may refuse all work from that start, as behind
		why = AfreshRefused
	default:
		c.Push.Ref = now.Ref
		return c
	}

	return Checkpoint{Launch: c.Launch, Afresh: why}
}
