package sim

import "time"

// rollingUpgrade draws the steps of a fleet that starts on a release below the floor. Its nodes restart on this build one by one,
// and refuse to start until the last old one is gone or frozen. Then one of them raises the level, and an old node gets in the way.
func (d drawing) rollingUpgrade(nodes []string) (steps []Step) {
	at := 10 * time.Second
	for i, node := range nodes {
		steps = append(steps, Step{Do: Build, Node: node, How: "old"})
		at += d.ms(1000, 8000)
		if i == len(nodes)-1 && d.r.IntN(3) == 0 { // it sleeps through the upgrade
			steps = append(steps, Step{At: at, Do: Stop, Node: node, For: d.ms(25_000, 45_000)})
			continue
		}
		restart := []Verb{Leave, Leave, Crash}[d.r.IntN(3)]
		steps = append(steps, Step{At: at, Do: Build, Node: node, How: "new"}, Step{At: at, Do: restart, Node: node, For: d.ms(500, 4000)})
	}
	spare := d.nodes[len(d.nodes)-1]
	for try := range 5 {
		at += d.ms(4000, 11_000)
		if try == 2 && d.r.IntN(2) == 0 { // an old node starts during the upgrade
			steps = append(steps,
				Step{At: at - time.Second, Do: Build, Node: spare, How: "old"},
				Step{At: at - time.Second, Do: Join, Node: spare, How: "late"})
		}
		steps = append(steps, Step{At: at, Do: Upgrade})
	}
	return steps
}
