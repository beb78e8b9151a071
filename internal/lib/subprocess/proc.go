package subprocess

// process is one row of the process table. A pid alone names nothing for long;
// pid and start time together name one process for ever.
type process struct {
	pid, ppid int
	session   int    // process id of its first process, not reused while the session lasts
	start     uint64 // clock ticks since boot
	zombie    bool   // ended, waiting for its parent: it acts no more
	stuck     bool   // in the kernel, where no signal reaches it
	name      string // of the program, for errors
}

// descendants lists the live processes below the roots, the roots left out.
func descendants(table map[int]process, roots ...int) []process {
	children := make(map[int][]process, len(table))
	for _, p := range table {
		children[p.ppid] = append(children[p.ppid], p)
	}
	seen := make(map[int]bool, len(roots))
	for _, r := range roots {
		seen[r] = true
	}
	var found []process
	for next := roots; len(next) > 0; {
		pid := next[0]
		next = next[1:]
		for _, child := range children[pid] {
			if seen[child.pid] {
				continue
			}
			seen[child.pid] = true
			next = append(next, child.pid)
			if !child.zombie {
				found = append(found, child)
			}
		}
	}
	return found
}

// NotPermitted stands in for the kernel's "operation not permitted" in tests, which cannot
// all start another user's process.
var NotPermitted = func() bool { return false }
