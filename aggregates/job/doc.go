// Package job decides how a job changes and what its record still owes.
//
// The record, its kinds and its states are in events/job.go.
// Every function takes a record by value and returns the next one, without changing what the two share.
// Package jobhost stores the result before it acts on it.
//
// A job is work on which a turn suspends: a sandbox command, a question to a person, an approval, a timer, questions
// to seats, or a conversation that a person has taken. Start reading at job.go. "An approval" in docs/design/README.md follows one job through
// the code.
//
// # Adding a kind of job
//
// All kinds are stored as the same event, job-recorded, and have the same states. Code that changes jobs asks
// [TraitsOf] what a kind does. A kind that is missing there has no traits, and a turn fails to create a job of that
// kind. Some code, mostly for texts and reports, compares kinds. So also read each use of events.JobApproval,
// JobQuestion, JobSandbox and JobConversation.
//
// The state JobWaiting means "waiting for a person", unless the kind is Unattended: notify.Waits sends notices about such
// a job, and [Overdue] ends its wait after decide_within. JobRunning needs a sandbox.
//
//  1. In events/job.go, add the JobKind, list it in validate, and give JobRecorded its fields. Add a JobOutcome if none
//     fits. Add an example and its fixture, as "Adding an event" in package events describes.
//  2. Declare the feature level of its tool, such as "tool run_sandbox", and of its mail types, in
//     events/level/features.txt. The kind itself cannot be declared there, and older nodes cannot read its records. So have
//     the tool call Require of commands.Shell with that level before it requests the job.
//  3. Put its changes of state here, as pure functions: decide.go has what a person may decide, overdue.go what follows
//     if nobody does, and owed.go the effects that are still to be carried out for a record, such as waking the seat.
//     List each new field of JobData in data.go. Add a case to TraitsOf in kinds.go: Begin sets its first state, Result
//     is what the agent is told, and Repeats recognizes a repeated request.
//  4. In internal/job/jobhost, offer its tool in tools.go, with tool.Suspending and request. Perform its effects in
//     effects.go; they must be safe to repeat. Receive its control mail, such as a sandbox's report, in mail.go.
//  5. If it waits for a person, say who decides in internal/agent/tool/approval, and write the text of its notice in
//     internal/channel/notify.
//  6. In internal/history/audit/jobs.go, check the facts that a later version of the job's record must not change. Test
//     that check with a forged history.
//  7. Add it to JobKind in schema.graphql, run `make generate`, and fill in its fields in graph/jobs.go. Show it in
//     cmd/node/cli/job_cmd.go and in internal/node/console/ui/src/job.tsx, then run `make web`. List it in
//     internal/node/metrics/jobs.go.
//  8. Describe it in docs/reference/jobs.md. Run `make golden` and `make ci-full ONLY=mutation`.
package job
