package sim

// expulsion draws the removal of a node, around the time at which it fails, wakes or starts.
func (d drawing) expulsion() []Step {
	node := d.node()
	at := d.ms(40_000, 70_000)
	fault := Step{At: at, Do: []Verb{Stop, Cut, Stale, Crash, Leave}[d.r.IntN(5)], Node: node, For: d.ms(1, 25_000)}

	return []Step{
		fault,
		{At: at + fault.For - d.ms(0, 3000), Do: Expel, Node: node},
		{At: at + fault.For + d.ms(0, 1000), Do: Expel, Node: node},
	}
}
