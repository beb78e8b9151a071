package events

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// JobKind says what a suspended turn waits for.
type JobKind string

// The kinds of jobs.
const (
	JobSandbox  JobKind = "sandbox"
	JobQuestion JobKind = "question" // to a person
	JobApproval JobKind = "approval"
	// JobTimer waits for a time, and JobQuestions for the answers of other seats. Both are from feature level 7.
	JobTimer     JobKind = "timer"
	JobQuestions JobKind = "questions"
	// JobConversation gives a conversation to a person. It may begin without a turn.
	JobConversation JobKind = "conversation"
	// JobContinuation only keeps the context of a turn that asked another seat, until the answer has
	// been worked on. It is not shown as a job.
	JobContinuation JobKind = "continuation"
)

// JobState is the state of a job.
type JobState string

// The states of a job.
const (
	JobRunning  JobState = "running"  // its sandbox command was launched, or is queued
	JobWaiting  JobState = "waiting"  // for a person, a time or other seats
	JobReady    JobState = "ready"    // a resume or a launch is due
	JobResuming JobState = "resuming" // claimed by one control message
	JobStuck    JobState = "stuck"    // its resumes keep failing
	JobEnded    JobState = "ended"
)

// JobOutcome is the result that the agent resumes with.
type JobOutcome string

// The outcomes of jobs.
const (
	JobDone     JobOutcome = "done"
	JobFailed   JobOutcome = "failed" // a command or an approved call
	JobTimeout  JobOutcome = "timeout"
	JobLost     JobOutcome = "lost"
	JobAnswered JobOutcome = "answered"
	JobMade     JobOutcome = "made"
	JobUnknown  JobOutcome = "unknown"
	JobDenied   JobOutcome = "denied"
)

// JobEnd says how a job ended.
type JobEnd string

// The ends of jobs.
const (
	JobCompleted   JobEnd = "completed"
	JobBroke       JobEnd = "broke"
	JobCancelled   JobEnd = "cancelled"
	JobSeatRemoved JobEnd = "seat_removed"
)

// JobFinished is the type of the control mail with which a holder resumes or relaunches a job.
const JobFinished = "job_finished"

// JobRecorded is the whole state of a job after a change. Only the tenure that has the seat's memory
// can store it (F1).
type JobRecorded struct {
	Handle string      `json:"-"`
	Key    string      `json:"-"`
	Change string      `json:"change"` // unique, so that the writer recognises its own write
	Epoch  uint64      `json:"epoch"`
	Owner  Incarnation `json:"owner"`

	Kind    JobKind    `json:"kind"`
	State   JobState   `json:"state"`
	Outcome JobOutcome `json:"outcome,omitempty"`
	End     JobEnd     `json:"end,omitempty"`
	Why     string     `json:"why,omitempty"`
	To      string     `json:"to,omitempty"` // who decides; "" for any operator
	By      string     `json:"by,omitempty"` // who decided
	Created time.Time  `json:"created"`
	Since   time.Time  `json:"since"` // when it entered State

	// The work that was suspended.
	Mail         []JobMail `json:"mail,omitempty"` // that of the turn, then mail that answered or joined
	Conversation string    `json:"conversation,omitempty"`
	Sender       string    `json:"sender,omitempty"`
	SenderName   string    `json:"sender_name,omitempty"`
	Baggage      Baggage   `json:"baggage,omitzero"`
	Questions    Questions `json:"questions,omitzero"` // of seats that wait for the final reply
	Context      JobData   `json:"context,omitzero"`   // what the agent resumes from; erased at the end
	Previous     string    `json:"previous,omitempty"` // the job whose resume created this one
	Schedule     string    `json:"schedule,omitempty"` // whose mail began the work

	Exchanges   []JobExchange `json:"exchanges,omitempty"`
	AnswerAfter uint64        `json:"answer_after,omitempty"` // MAIL's position at the open question

	// Due is when a timer fires, or when questions stop waiting for their answers; zero for never. From feature level 7, like
	// Asks and Overdue.
	Due  time.Time `json:"due,omitzero"`
	Asks []JobAsk  `json:"asks,omitempty"` // of JobQuestions, in the order in which the agent gave them
	// Overdue says that Due has passed. The answers that are in the inbox by then still count.
	Overdue bool `json:"overdue,omitempty"`

	// A sandbox job.
	Spec     *SandboxSpec `json:"spec,omitempty"`
	Brief    JobData      `json:"brief,omitzero"`
	Sandbox  JobLaunch    `json:"sandbox,omitzero"` // the newest launch; its ID is "" once it is to be stopped
	Stop     []JobLaunch  `json:"stop,omitempty"`   // sandboxes that have yet to be stopped
	Result   JobData      `json:"result,omitzero"`  // text; for an approved call, its JSON value
	Log      JobData      `json:"log,omitzero"`
	ExitCode *int         `json:"exit_code,omitempty"`
	// Queued says that a running job waits for its next launch, and Why says what for. Sandbox is then the launch before, if
	// any. From feature level 5, like Lost.
	Queued bool `json:"queued,omitempty"`
	Lost   int  `json:"lost,omitempty"` // launches that were lost and retried
	// Push is zero unless the newest launch has a checkout of Spec.Repository.
	Push JobPush `json:"push,omitzero"`
	// Ran is how long the launches that have ended ran in all. From feature level 6, like Checkpoint.
	Ran        Millis        `json:"ran_ms,omitempty"`
	Checkpoint JobCheckpoint `json:"checkpoint,omitzero"`
	// Asked says that Result is a question, which a comment on the issue answers. It is cleared once no comment would be
	// heard, but not by the answer. From feature level 6.
	Asked bool `json:"asked,omitempty"`
	// Discarded says that a launch has changed a checkout whose work was not to be pushed. From feature level 6.
	Discarded bool `json:"discarded,omitempty"`

	// An approval.
	Tool     string  `json:"tool,omitempty"`
	Args     JobData `json:"args,omitzero"`
	Server   string  `json:"server,omitempty"` // digest of where the tool's server was when the call was requested
	Rule     string  `json:"rule,omitempty"`   // that asked for the approval; "" if approve did
	Approved bool    `json:"approved,omitempty"`
	Spent    bool    `json:"spent,omitempty"` // an attempt may have made the call, so no other will
	// Requested are the agent's arguments if the approver has changed them, from feature level 4. Args are always those with
	// which the call is made.
	Requested JobData `json:"requested,omitzero"`
	// ApproveAfter is set if the call may repeat an interrupted one, which can take effect until then. From feature level 7.
	ApproveAfter time.Time `json:"approve_after,omitzero"`
	// Authority is set with an approval or a denial, from feature level 3.
	Authority JobAuthority `json:"authority,omitzero"`
	// Decided is when a person approved or denied the call, from feature level 5.
	Decided time.Time `json:"decided,omitzero"`
	// Version is that of the program or service that asked for the call, from feature level 5.
	Version string `json:"version,omitempty"`
	// Unsent is the last call that was given up because its attestation failed. Spent is taken back only together with a new
	// Unsent. The next attempt concludes that call as refused before it makes its own.
	Unsent CallRef `json:"unsent,omitzero"`

	Taking *JobTaking `json:"taking,omitempty"` // of a JobConversation, whose Brief is the agent's reason

	// Restored is when the job came out of a backup, if the fleet that was lost may have finished it.
	Restored time.Time `json:"restored,omitzero"`

	// The resume.
	Deferred bool    `json:"deferred,omitempty"` // it is ready, and waits until a person gives its conversation back
	Round    int     `json:"round,omitempty"`    // how often the job has become ready
	Claim    uint64  `json:"claim,omitempty"`    // position in MAIL of this round's control message
	Attempts int     `json:"attempts,omitempty"` // number of the latest attempt
	Retried  bool    `json:"retried,omitempty"`
	Failure  string  `json:"failure,omitempty"` // why its last resume failed, or it ended without a reply
	Reply    JobData `json:"reply,omitzero"`
	Next     string  `json:"next,omitempty"`   // the job on which the resume suspended
	Awaits   string  `json:"awaits,omitempty"` // id of the answer to the seat's own question
	Post     string  `json:"post,omitempty"`   // id of a message that is owed to Baggage.ReplyTo
	Closed   bool    `json:"closed,omitempty"` // the ledger and the seats that asked know of the end
	Kept
}

// JobAuthority is what a decision was checked against. Tokens are not in the event log, so an audit needs it.
type JobAuthority struct {
	Revision uint64 `json:"revision"` // of the company, as the seat's holder had it
	Access   string `json:"access"`   // of who decided: "decide", "operate" or "admin"
}

// Approval is a copy of the decision that allowed a call. The records of the call carry it, because they outlast the job.
type Approval struct {
	Job      string    `json:"job"` // its id
	By       string    `json:"by"`
	At       time.Time `json:"at,omitzero"`        // zero if it was decided below feature level 5
	Revision uint64    `json:"revision,omitempty"` // as in JobAuthority
	Access   string    `json:"access,omitempty"`   // likewise
	Changed  bool      `json:"changed,omitempty"`  // the approver changed the agent's arguments
}

// Approval returns the decision that allows the job's call. It is zero unless the job is approved.
func (e JobRecorded) Approval() Approval {
	if !e.Approved {
		return Approval{}
	}
	return Approval{Job: e.ID(), By: e.By, At: e.Decided, Revision: e.Authority.Revision, Access: e.Authority.Access, Changed: !e.Requested.IsZero()}
}

// JobMail is mail that a job consumed. It never starts a turn again.
type JobMail struct {
	EventIDs  []string `json:"event_ids"`
	Attempts  int      `json:"attempts,omitempty"`
	Completed bool     `json:"completed,omitempty"` // the ledger has it
	// Digests are for its completion, by id. They go once the ledger has that.
	Digests map[string]MailDigests `json:"digests,omitempty"`
	// Sent is set if it was retried: later mail of its conversation may have had its turn first.
	Sent time.Time `json:"sent,omitzero"`
	// Joined: its turn repeated the job's request. Context is what the agent is told of that turn; it is erased at the end.
	Joined  bool    `json:"joined,omitempty"`
	Context JobData `json:"context,omitzero"`
	// Attachments came with mail that answered the job's question.
	Attachments []Attachment `json:"attachments,omitempty"`
}

// JobExchange is a question to a person, and the answer once there is one.
type JobExchange struct {
	Launch   int     `json:"launch,omitempty"` // that asked
	Question JobData `json:"question"`
	Answer   JobData `json:"answer,omitzero"`
	// By is the token or the human role whose words Answer has. Release 0.6.0 wrote none.
	By    string `json:"by,omitempty"`
	Start string `json:"start,omitempty"` // the launch's Push.Start, if the job is a proposal that had no branch yet
}

// JobAsk is a question to a seat, and its answer once there is one.
type JobAsk struct {
	To       string  `json:"to"`
	Question JobData `json:"question"`
	Sent     bool    `json:"sent,omitempty"`
	Reply    JobData `json:"reply,omitzero"`   // JSON
	Cut      bool    `json:"cut,omitempty"`    // Reply is a string with the beginning of a longer one
	Failed   string  `json:"failed,omitempty"` // why there is no reply
}

// Settled reports whether nothing more is to come of the question.
func (a JobAsk) Settled() bool { return !a.Reply.IsZero() || a.Failed != "" }

// JobLaunch is one launch of a job's command.
type JobLaunch struct {
	ID     string `json:"id,omitempty"`   // of the sandbox
	Node   string `json:"node,omitempty"` // that hosts a local sandbox
	Launch int    `json:"launch"`
}

// JobData is a value of a job. A short one is in the record; a long one is stored in parts.
type JobData struct {
	Bytes []byte   `json:"bytes,omitempty"`
	Parts []string `json:"parts,omitempty"` // digests, in order
}

// IsZero reports whether the value is empty.
func (d JobData) IsZero() bool { return len(d.Bytes) == 0 && len(d.Parts) == 0 }

const jobPrefix = "job-"

// ID returns the id by which people and agents know the job.
func (e JobRecorded) ID() string { return jobPrefix + e.Key }

// JobKey returns the key in a job's id, and whether the id is well formed.
func JobKey(id string) (key string, ok bool) {
	key, ok = strings.CutPrefix(id, jobPrefix)
	return key, ok && isRowKey(key)
}

func (e JobRecorded) validate() error {
	errs := []error{ValidHandle(e.Handle), tenure(e.Epoch, e.Owner), present("change", e.Change)}
	if !isRowKey(e.Key) {
		errs = append(errs, fmt.Errorf("%q is not the key of a job", e.Key))
	}
	if !slices.Contains([]JobKind{JobSandbox, JobQuestion, JobApproval, JobTimer, JobQuestions, JobConversation, JobContinuation}, e.Kind) {
		errs = append(errs, fmt.Errorf("kind cannot be %q", e.Kind))
	}
	if !slices.Contains([]JobState{JobRunning, JobWaiting, JobReady, JobResuming, JobStuck, JobEnded}, e.State) {
		errs = append(errs, fmt.Errorf("state cannot be %q", e.State))
	}
	if e.Spec == nil && (e.Kind == JobSandbox || e.State == JobRunning || e.Sandbox.ID != "" || len(e.Stop) > 0) {
		errs = append(errs, errors.New("a job with a sandbox needs its spec"))
	}
	if (e.Kind == JobConversation) != (e.Taking != nil) {
		errs = append(errs, errors.New("a job has a taking if and only if its kind is conversation"))
	}
	return errors.Join(errs...)
}

// JobPartStored is a chunk of a long value of a job. It is stored before the record that names it, is never
// overwritten, and is not read when a seat is acquired.
type JobPartStored struct {
	Handle string `json:"-"`
	Key    string `json:"-"`
	Data   []byte `json:"data"`
	Kept
}

func (e JobPartStored) digest() string  { return Digest(string(e.Data)) }
func (e JobPartStored) validate() error { return ValidHandle(e.Handle) }

const (
	atJob     = "memories.{Handle}.job.{Key}"
	atJobPart = "memories._jobs.{Handle}.{Key}.{digest}"
)

// Job is the subject of a job's record. Either argument may be "*".
func (s Subjects) Job(handle, key string) string { return s.at(atJob, handle, key) }

// JobPart is the subject of a part of a job. Any argument may be "*".
func (s Subjects) JobPart(handle, key, digest string) string {
	return s.at(atJobPart, handle, key, digest)
}
