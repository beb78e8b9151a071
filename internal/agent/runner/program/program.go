// Package program has the runners whose agent is a program of its own. [Exec] starts one for each turn and speaks JSON lines
// with it, [KeptExec] keeps it between turns, and [Service] speaks those lines over a WebSocket. [CLI] and [ACP] run an
// agent such as Claude Code, which calls the seat's tools through package gateway.
//
// After the Run of an Exec, a CLI or an ACP has returned, no process that it started is alive, nor any that those started,
// even in sessions or groups of their own (H7). That holds after a panic too. A KeptExec hands its program over to
// [Programs] instead. What cannot be proven dead is reported as subprocess.ErrAlive, never guessed.
//
// A runner cannot fence what a program does outside its calls; it can only end the program. If a program changes its user
// id, this process may not be allowed to signal it. Run then returns subprocess.ErrAlive.
//
// A run that the program itself spoils ends with a [FailedError], [ExitError], [TimeoutError], [ProtocolError] or
// [StartError].
//
// The package needs Linux: parent-death signals, child subreapers, pidfds.
package program

// Keys of log attributes.
const (
	keySeat  = "seat"
	keyEpoch = "epoch"
	keyErr   = "err"
)

const logChildrenAlive = "turn_children_alive"

// poke signals on a channel with one slot, and never blocks.
func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
