// Package jobhost carries out jobs: the sandbox commands, questions to people and approvals on which turns
// suspend, and the conversations that people take.
//
// Only a seat's holder changes a job, and it stores each change before it acts on it. Package job derives
// from a record what is left to do, so any later holder can finish it. A launch and an approved call are the
// exceptions: only the tenure that recorded one performs it, which makes them happen at most once.
//
// Package coding carries out the launches of sandbox commands, and package jobstore reads jobs without a holder.
//
// All exported methods are safe for concurrent use.
package jobhost
