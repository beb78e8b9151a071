// Package runner says what a [Runner] is: it does one attempt at one turn, reads a [Request], makes [Calls], and answers with
// a [Reply]. The package also has what several runners, or a runner and package turn, share.
//
// [Echo] answers with what it was given. Package model has a language model call tools, and package program runs or
// calls an agent that is a program of its own.
//
// Every runner guarantees that:
//   - each tool call goes through Calls, which checks the fence before it does anything (F2);
//   - Run blocks, and when it returns no goroutine of it is left, except those of a program that is kept;
//   - a panic inside Calls unwinds through Run. The turn recovers it (B1).
//
// # Concurrency
//
// A Runner may run any number of turns at the same time; how many is for the caller to bound. Most runs make their calls one
// at a time, in order and from the calling goroutine. A command-line agent makes several at once, from other goroutines, and
// so does a model with those tools of MCP servers that only read.
//
// # Adding a runner
//
// The smallest whole example is greeter in internal/node/runners_test.go. Another command-line agent may need only a
// row in program.CLIKinds, a row in internal/config/runners, and its name in company.Agents.
//
//  1. Implement [Runner] in a new package below this one. Make every tool call through [Calls], and ask Calls.Fence before
//     other outside work. Set the [Traits] that apply: Check if the runner needs something that a node may lack, and
//     Longest to tell the watchdog how long a run may take. Package runnertest helps to test it.
//  2. Give it its key in the company file. Add a row to internal/config/runners, with a Parse function. Package company
//     needs no new field, because RunnerSpec.Settings returns what Parse has read. Parse gets only the value of your
//     key, so it does not see runner.timeout. Only a kind whose row says Program may set acts_outside. Then follow "Adding a
//     company key" in package company from its step 2, with the line "key roles[].runner.KEY" and
//     internal/config/companyschema/runner.go.
//  3. Add a line to the constructors in internal/node/runners.go, and a case to TestEveryKindOfRunnerIsConstructed. Package
//     turn needs no change. Other code asks for a trait, and never for a runner's kind.
//  4. Describe it in docs/reference/agent-runners.md, and try the real program on loopback in a part of `make interop`.
package runner
