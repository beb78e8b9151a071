package subprocess

import (
	"time"

	"golang.org/x/sys/unix"
)

// A quick seat may be claimed soon after its node's pulse is stale, long before its lease is over. So its programs are
// stopped at the pulse's deadline. Only a deadline in the future lets them go on; any other end of the pause kills them.
// A keeper compares its newest deadlines with the clock whenever it wakes, so an order that has waited does no harm.

const (
	// stopAgain is how soon a keeper looks again after it has found a process to stop, which may have forked.
	stopAgain = 5 * time.Millisecond
	// checkPause is how often it looks after that, for what somebody else has continued.
	checkPause = time.Second
)

// passed reports whether there is a deadline, and sinceBoot has reached it.
func passed(deadline time.Duration) bool { return deadline != 0 && sinceBoot() >= deadline }

// setAlarm has the keeper woken at the next deadline that it has not acted on.
func (k *keeper) setAlarm(stale bool) {
	next := k.leaseUntil
	if !stale && k.pulseUntil != 0 && (next == 0 || k.pulseUntil < next) {
		next = k.pulseUntil
	}
	k.lease.set(next)
}

// pause sends SIGSTOP to everything below the keeper, and returns when to do it again.
func (k *keeper) pause() (again time.Duration) {
	_, group := k.targets()
	_ = unix.Kill(-group, unix.SIGSTOP)
	before := k.paused
	k.paused = map[int]bool{}
	left, err := k.remaining()
	if err != nil {
		return killAgain
	}
	again = checkPause
	for _, p := range left {
		signalProcess(p, unix.SIGSTOP)
		k.paused[p.pid] = true
		if !before[p.pid] {
			again = stopAgain
		}
	}

	return again
}

// resume ends the pause, if there is one.
func (k *keeper) resume() {
	if k.paused != nil && k.signalGroups(unix.SIGCONT) {
		k.paused = nil
	}
}

// signalGroups signals each process group below the keeper, before the groups of its members' parents. The kernel sends
// SIGHUP and SIGCONT to a stopped group that loses its parent, and a shell gives up on a job that it finds stopped.
// It reports false if the processes cannot be listed.
func (k *keeper) signalGroups(signal unix.Signal) bool {
	left, err := k.remaining()
	if err != nil {
		return false
	}
	groups := map[int]int{} // by pid
	for _, p := range left {
		if group, err := unix.Getpgid(p.pid); err == nil && group > 1 { // to kill(2), 0 and 1 are no groups
			groups[p.pid] = group
		}
	}
	below := map[int][]int{} // by group; 0 has all
	for _, p := range left {
		if group, ok := groups[p.pid]; ok {
			below[0] = append(below[0], group)
			below[groups[p.ppid]] = append(below[groups[p.ppid]], group)
		}
	}
	seen := map[int]bool{}
	var visit func(groups []int)
	visit = func(groups []int) {
		for _, group := range groups {
			if !seen[group] {
				seen[group] = true
				visit(below[group])
				_ = unix.Kill(-group, signal)
			}
		}
	}
	visit(below[0])

	return true
}
