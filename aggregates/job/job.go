package job

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// WhyShared begins what other customers are told of a job that an erasure has cancelled.
const WhyShared = "its work was shared with a customer who was erased"

// Record is the state of one job.
type Record = events.JobRecorded

// Limits of jobs.
const (
	// MaxOpen is how many open jobs a seat may have. Their held resumes fit its control cursor.
	MaxOpen = 500
	// MaxText bounds arguments, answers and an agent's saved state, in bytes.
	MaxText = 64 << 10
	// KeepEndedFor is how long the record of an ended job stays at most.
	KeepEndedFor = 7 * 24 * time.Hour

	maxExchanges = 100 // keeps the record within one message of the broker
	maxWhy       = 4 << 10
	keepEnded    = 100
)

// FinishedID returns the id of the mail that resumes a job.
func FinishedID(jobID string) string { return jobID + ".finished" }

// Open reports whether j is a job that has not ended.
func Open(j Record) bool { return !TraitsOf(j.Kind).Hidden && j.State != events.JobEnded }

// Holds reports whether other work of the seat waits behind j: from a launch until its question, its first
// resume attempt or its end (S2).
func Holds(j Record) bool {
	hasResult := j.State == events.JobReady && TraitsOf(j.Kind).Launches && j.Outcome != ""
	return j.State == events.JobRunning || hasResult && j.Attempts == 0 && !j.Deferred
}

// LaunchDue reports whether j is ready for a launch rather than a resume.
func LaunchDue(j Record) bool {
	return j.State == events.JobReady && TraitsOf(j.Kind).Launches && j.Outcome == ""
}

// LastExchange returns the newest question of j, or the zero value.
func LastExchange(j Record) events.JobExchange {
	if len(j.Exchanges) == 0 {
		return events.JobExchange{}
	}
	return j.Exchanges[len(j.Exchanges)-1]
}

// Ready makes a resume or a launch due. The new round makes earlier control mail stale. A restored job is stuck instead, until a
// person retries it: whoever ends its wait may know nothing of the restore.
func Ready(j Record, now time.Time) Record {
	j = stopWaiting(j)
	j.State, j.Since, j.Claim, j.Deferred = events.JobReady, now, 0, false
	j.Round++
	if !j.Restored.IsZero() && !j.Retried {
		return stickRestored(j, now)
	}

	return j
}

// Wait makes j wait for a person.
func Wait(j Record, now time.Time) Record {
	j.State, j.Since, j.By = events.JobWaiting, now, ""
	return post(j, WaitingID(j.ID(), strconv.Itoa(j.Sandbox.Launch)))
}

// Ask makes j wait for an answer. Only mail past mailEnd can give it.
func Ask(j Record, question string, mailEnd uint64, now time.Time) Record {
	j.Exchanges = append(slices.Clip(j.Exchanges), events.JobExchange{Launch: j.Sandbox.Launch, Question: Text(question)})
	j.AnswerAfter = mailEnd
	return Wait(j, now)
}

// Launch records the next launch in a sandbox. If j had another sandbox, that is to be stopped.
func Launch(j Record, sandbox, node string, now time.Time) Record {
	j = stopWaiting(j)
	if sandbox != j.Sandbox.ID {
		j = ReleaseSandbox(j)
	}
	j.State, j.Since, j.Claim = events.JobRunning, now, 0
	j.Sandbox = events.JobLaunch{ID: sandbox, Node: node, Launch: j.Sandbox.Launch + 1}
	j.ExitCode = nil
	j.Push = events.JobPush{}

	return j
}

// ReleaseSandbox marks the sandbox of j, if any, to be stopped.
func ReleaseSandbox(j Record) Record {
	if j.Sandbox.ID != "" {
		j.Stop = append(slices.Clip(j.Stop), j.Sandbox)
		j.Sandbox.ID = ""
	}
	return j
}

// Exit is how a launch ended.
type Exit struct {
	Outcome     events.JobOutcome
	Code        *int // nil unless the command exited
	Result, Log string
	Why         string
	Question    string
	MailEnd     uint64 // MAIL's position, if there is a question
	Steps       bool   // some of the launch's steps are stored
	Discarded   bool   // see Record
	AtCap       bool   // see WaitsAtCap
}

// Finish records the end of the running launch. After a lost one, j is queued again if its spec allows.
func Finish(j Record, e Exit, now time.Time) Record {
	j = stopWaiting(j)
	j.Log = Text(e.Log)
	j.Discarded = j.Discarded || e.Discarded
	if e.AtCap {
		return Enqueue(ReleaseSandbox(j), now)
	}
	if e.Outcome == events.JobLost && j.Spec != nil && j.Lost < j.Spec.Retries {
		j.Lost++
		return Enqueue(ReleaseSandbox(j), now)
	}

	asks := e.Outcome == events.JobDone && e.Question != ""
	if asks && len(j.Exchanges) >= maxExchanges {
		e.Outcome, e.Why = events.JobFailed, fmt.Sprintf("the command asked more than %d questions", maxExchanges)
		asks = false
	}

	if j.Push.Ref != "" && e.Outcome == events.JobDone {
		return beginPublishing(j, e, now)
	}
	if j.Push.Ref != "" && e.Code != nil { // the reply's readers see neither the job nor its log
		e.Why = fmt.Sprintf("%s. `tenure job logs %s` has the command's log.", describePush(j.Push, e.Why), j.ID())
		if e.Steps {
			e.Why += fmt.Sprintf(" `tenure job show %s --steps` has what the agent did.", j.ID())
		}
	}

	if asks {
		return Ask(j, e.Question, e.MailEnd, now)
	}

	j.Outcome, j.ExitCode, j.Result, j.Why = e.Outcome, e.Code, Text(e.Result), events.Shorten(e.Why, maxWhy)
	if e.Code != nil && *e.Code == 0 { // so it is the work that has failed, and not the command
		j = ForgetRefused(j)
	}

	return Ready(ReleaseSandbox(sayKept(j)), now)
}

// Accepts reports whether the control message at seq, sent for a round, is the one that continues j.
// Any other is a copy or stale.
func Accepts(j Record, round int, seq uint64) bool {
	return (j.State == events.JobReady || j.State == events.JobResuming) && j.Round == round && (j.Claim == 0 || j.Claim == seq)
}

// Resume claims j for an attempt on the control message at seq. call reports whether this attempt is the one
// that makes the approved call, once the record is stored.
func Resume(j Record, seq uint64, attempt int, canCall bool, now time.Time) (_ Record, call bool) {
	call = j.Approved && !j.Spent && canCall
	j.State, j.Since, j.Claim, j.Attempts, j.Spent = events.JobResuming, now, seq, attempt, j.Spent || call
	return j, call
}

// Void takes back an approval whose call has not been made. The agent resumes as after a call that failed.
func Void(j Record, why string) Record {
	if j.Approved && !j.Spent {
		j.Approved, j.Outcome, j.Why = false, events.JobFailed, why
	}
	return j
}

// Called records the outcome of the approved call.
func Called(j Record, outcome events.CallOutcome, value []byte, why string) Record {
	j.Result, j.Why = events.JobData{Bytes: value}, events.Shorten(why, maxWhy)
	switch outcome {
	case events.CallMade:
		j.Outcome = events.JobMade
	case events.CallFailed, events.CallRefused:
		j.Outcome = events.JobFailed
	default:
		j.Outcome = events.JobUnknown
		j.Why = "the call may have been made, or may still arrive; check before you ask for it again"
		if why != "" {
			j.Why = events.Shorten(j.Why+": "+why, maxWhy)
		}
	}
	return j
}

// WentWrong reports whether a person approved a call that then failed, or whose outcome is unknown.
func WentWrong(j Record) bool {
	failed := j.Outcome == events.JobFailed || j.Outcome == events.JobUnknown
	unsettled := j.Spent && j.Outcome == "" && j.State == events.JobEnded

	return j.Approved && (failed || unsettled)
}

// Failed notes why an attempt to resume j failed.
func Failed(j Record, why string) (_ Record, changed bool) {
	if why = events.Shorten(why, maxWhy); j.State != events.JobResuming || j.Failure == why {
		return j, false
	}
	j.Failure = why
	return j, true
}

// Stick gives up resuming j until a person retries it.
func Stick(j Record, why string, now time.Time) Record {
	j = stopWaiting(j)
	j.State, j.Since, j.Claim, j.Failure = events.JobStuck, now, 0, events.Shorten(why, maxWhy)
	j.Attempts = max(j.Attempts, 1) // a retry must not hold the seat again
	return post(j, fmt.Sprintf("%s.%d.stuck", j.ID(), j.Round))
}

// Restored notes that a fleet which was lost may have finished j. It is stuck at once, or when its wait ends. A command that runs
// is stopped, and a retry launches it again.
func Restored(j Record, now time.Time) Record {
	j.Restored = now
	j.Retried = false
	if j.State == events.JobWaiting || j.State == events.JobEnded {
		return j
	}
	if j.State == events.JobRunning && !j.Queued {
		j = ReleaseSandbox(j)
	}

	return stickRestored(j, now)
}

// stickRestored tells the customer nothing, since she may have had her reply. An earlier failure stays in view.
func stickRestored(j Record, now time.Time) Record {
	const why = "it was restored from a backup, and the fleet that was lost may have finished it; retry it if that has not"
	earlier := strings.TrimSpace(strings.TrimPrefix(j.Failure, why))
	stuck := Stick(j, strings.TrimSpace(why+"\n\n"+earlier), now)
	stuck.Post = j.Post

	return stuck
}

// End ends j. Seats that asked get j.Reply, or why there is none. An ended job stays as it is.
func End(j Record, end events.JobEnd, why string, now time.Time) Record {
	if j.State == events.JobEnded {
		return j
	}

	j = stopWaiting(j)
	if j.Spent && j.Outcome == "" {
		j = Called(j, events.CallUnknown, nil, "")
	}
	if where := whereWorkIs(j, why); where != "" && end != events.JobCompleted {
		why = strings.TrimSpace(why + "\n\n" + where)
	}

	j.State, j.Since, j.End, j.Failure = events.JobEnded, now, end, events.Shorten(why, maxWhy)
	if endsQuietly(j) {
		j.Post, j.Closed = "", len(j.Mail) == 0 // without mail, nobody waits for its end
		return j
	}
	if j.Next != "" || j.Awaits != "" { // the work goes on, and replies later
		j.Questions.Owed, j.Post = nil, ""
		return ReleaseSandbox(j)
	}
	return post(ReleaseSandbox(j), FinishedID(j.ID()))
}

// Erase ends j because its customer is erased. It then owes nothing to her or to seats that asked, and the completions
// that it still owes do not name her.
func Erase(j Record, now time.Time) (_ Record, changed bool) {
	if j.Kind == "" || TraitsOf(j.Kind).Hidden || j.State == events.JobEnded && len(Owed(j)) == 0 {
		return j, false
	}
	changed = j.State != events.JobEnded || j.Conversation != "" || j.Post != "" || len(j.Questions.Owed) > 0 || !j.Reply.IsZero()
	for _, e := range owedMessages(j) {
		if e.Kind == PostReply {
			var reply *events.JobMessage
			j, reply = editMessage(j, e.N)
			reply.Posted = true
			reply.Failed = reply.Answers // Answers is set only from level 5, which allows Failed too
			changed = true
		}
	}
	j.Sender, j.Baggage.Requester = "", events.Requester{}
	j.Conversation, j.Baggage.ReplyTo, j.Questions.Owed, j.Post, j.Reply = "", "", nil, "", events.JobData{}
	return End(j, events.JobCancelled, "its customer was erased", now), changed
}

// Resumed ends j with the completion of the turn that resumed it (B4).
func Resumed(j Record, c events.TurnCompleted, now time.Time) Record {
	end := events.JobCompleted
	switch c.Outcome {
	case events.OutcomeStopped:
		end = events.JobCancelled
	case events.OutcomeFailed:
		end = events.JobBroke
	case events.OutcomeDone:
		j.Reply, j.Awaits = events.JobData{Bytes: c.Reply}, c.Next
	}
	return End(j, end, c.Why, now)
}

// Succeed ends j, whose resume suspended on the job next.
func Succeed(j Record, next string, now time.Time) Record {
	if j.State == events.JobEnded {
		return j
	}
	j.Next, j.Reply = next, events.JobData{Bytes: Reply(next)}
	return End(j, events.JobCompleted, "", now)
}

// PushTool is the name under which a job's push to a repository is attested. No agent calls it.
const PushTool = "git_push"

// Reply returns the reply with which mail completes when a job consumes it.
func Reply(jobID string) []byte { return fmt.Appendf(nil, `{"job":%q}`, jobID) }

// Names reports whether the record names the mail.
func Names(j *Record, mailID string) bool {
	return slices.ContainsFunc(j.Mail, func(m events.JobMail) bool { return slices.Contains(m.EventIDs, mailID) })
}

// OfMail lists the jobs that the turn on some mail created or resumed, and those that continue them.
func OfMail(jobs []*Record, mail []string) (found []*Record) {
	for mail = slices.Clone(mail); len(mail) > 0; mail = mail[1:] {
		for _, j := range jobs {
			if (Names(j, mail[0]) || FinishedID(j.ID()) == mail[0]) && !slices.Contains(found, j) {
				found, mail = append(found, j), append(mail, FinishedID(j.ID()))
			}
		}
	}
	return found
}

// Expired lists the keys of ended jobs that need not be kept any longer.
func Expired(jobs []*Record, now time.Time) (keys []string) {
	ended := slices.DeleteFunc(slices.Clone(jobs), func(j *Record) bool { return j.State != events.JobEnded })
	slices.SortFunc(ended, func(a, b *Record) int { return b.Since.Compare(a.Since) })

	// If a later job of its conversation went first, a kept checkpoint would be handed on again. The store for files bounds those.
	keeping := map[string]bool{}
	lastRuns := map[string]bool{}
	for _, j := range ended {
		switch {
		case !KeepsCheckpoint(*j):
		case proposesOnSchedule(*j): // it may run each minute, so only its last run stays
			last, _ := Predecessor(ended, *j, RepositoryURL(j.Spec), j.Push.Ref)
			lastRuns[last.Key] = true
		default:
			keeping[j.Conversation] = true
		}
	}

	wrong := 0
	for i, j := range ended {
		crowded := i >= keepEnded
		if WentWrong(*j) || AsksOnIssue(*j) { // an alarm or its conversation leads a person to it
			crowded = wrong >= keepEnded
			wrong++
		}
		crowded = crowded && !keeping[j.Conversation] && !lastRuns[j.Key]
		if (crowded || now.Sub(j.Since) > KeepEndedFor) && len(Owed(*j)) == 0 {
			keys = append(keys, j.Key)
		}
	}
	return keys
}
