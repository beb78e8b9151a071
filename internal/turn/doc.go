// Package turn does the work of a seat. Mail triggers a turn, the turn has a Runner do the
// work, and the completion ledger records what was done.
//
// # Runners
//
// A Runner does one attempt at one turn and answers with a Reply. Exec runs a
// program and speaks JSON lines with it, and Service speaks them over a WebSocket. CLI runs an agent such as Claude Code,
// which calls the seat's tools through package gateway. Model has a language
// model call tools. Echo answers with what it was given.
//
// Guaranteed by every runner of this package, except that a KeptExec hands its program over to Programs:
//   - each tool call goes through Calls, which checks the fence before it does
//     anything (spec F2);
//   - Run blocks, and when it returns no goroutine of it is left;
//   - after the Run of an Exec or a CLI has returned, no process that it started is alive, nor any that
//     those started, even in sessions or groups of their own (spec H7). What
//     cannot be proven dead is reported as subprocess.ErrAlive, never guessed.
//
// Not guaranteed: a runner cannot fence what a program does outside its calls; it can only end
// the program. If a program changes its user id, this process may not be allowed to signal it.
// Run then returns subprocess.ErrAlive.
//
// A panic inside Calls unwinds through Run after the children were ended; it is
// not recovered here, the turn does that (spec B1).
//
// # Concurrency
//
// A Runner may run any number of turns at the same time; how many is for the
// caller to bound. One Run makes its calls one at a time, in order and from the
// calling goroutine. A CLI makes several at once, from other goroutines, and so does a Model
// with those tools of MCP servers that only read.
//
// The package needs Linux: parent-death signals, child subreapers, pidfds.
//
// # Adding a runner
//
// The smallest whole example is greeter in internal/node/runners_test.go. Another command-line agent may need only a
// row in [CLIKinds], a row in internal/config/runners, and its name in company.Agents.
//
//  1. Implement [Runner] here, or in a new package below this one. Make every tool call through [Calls], and ask
//     Calls.Fence before other outside work.
//  2. Add the optional methods that apply. Add Check(context.Context) error if the runner needs something that a node
//     may lack, such as a program. Add Longest() time.Duration to tell the watchdog how long a run may take; the
//     default is 24 hours. The other optional methods are in traits.go.
//  3. Add a row to internal/config/runners, with its traits and a Parse function. Package company needs no new field,
//     because RunnerSpec.Settings returns what Parse has read. Parse gets only the value of your key, so it does not
//     see runner.timeout. Only a kind with the trait Program may set acts_outside.
//  4. Follow "Adding a company key" in package company from its step 2, with the line "key roles[].runner.KEY" and
//     internal/config/companyschema/runner.go.
//  5. Add its constructor to internal/node/runners.go, and a case to TestEveryKindOfRunnerIsConstructed. Other code
//     must ask for a trait or an optional method, and never for a runner's kind.
//  6. Describe it in docs/reference/agent-runners.md, and try the real program on loopback in a part of `make interop`.
package turn
