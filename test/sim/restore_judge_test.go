package sim_test

import (
	"fmt"
	"sync"
)

// restoreJudge stands for the outside world, which outlives fleets. It checks that no call is made twice by a fleet and its
// restores. Each call must be attested and archived. The zero value is ready, and it is safe for concurrent use.
type restoreJudge struct {
	mu     sync.Mutex // guards what follows
	made   map[[2]string]bool
	again  int // how often an agent asked for a call that had been made
	faults []string
}

// Asked takes in that an agent asks for the call of a tool for an item.
func (j *restoreJudge) Asked(tool, item string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.made[[2]string{tool, item}] {
		j.again++
	}
}

// Made takes in that the call has reached the outside world.
func (j *restoreJudge) Made(tool, item string) {
	j.mu.Lock()
	defer j.mu.Unlock()

	call := [2]string{tool, item}
	if j.made[call] {
		j.faults = append(j.faults, fmt.Sprintf("the attested call of %s for %s was made twice", tool, item))
	}
	if j.made == nil {
		j.made = map[[2]string]bool{}
	}
	j.made[call] = true
}

// WasMade reports whether the call has reached the outside world.
func (j *restoreJudge) WasMade(tool, item string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.made[[2]string{tool, item}]
}

// Spared returns how many repeats were asked for and not made.
func (j *restoreJudge) Spared() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.again - len(j.faults)
}

// Faults returns what is wrong so far.
func (j *restoreJudge) Faults() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.faults
}
