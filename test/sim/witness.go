package sim

// witnesses draws what nodes hear about others that have failed. Most killed processes have a witness that speaks, some
// only long after the node has restarted. A node that is cut off or stands still has none, and is only suspected.
func (d drawing) witnesses(s Script) (steps []Step) {
	for _, step := range s.Steps {
		reveal := Step{At: step.At + d.ms(1, 100), Do: Reveal, Node: step.Node, To: d.one("", "", d.node())}
		switch {
		case step.Node == "", d.r.IntN(4) == 0:
			continue
		case step.Do == Cut, step.Do == Stop:
			reveal.At += step.For * 2 / 3
			reveal.How = "guess"
		case step.Do != Crash && step.Do != Leave:
			continue
		case d.r.IntN(4) == 0:
			reveal.At += d.ms(1, 30_000)
		case d.r.IntN(2) == 0: // what the process had sent lands after the proof
			stream := d.one("FLEET", "FLEET", "CURSOR", "MEMORIES")
			steps = append(steps, Step{At: max(0, step.At-d.ms(1, 3000)), Do: Late, Node: step.Node, Stream: stream, Times: 4, For: d.ms(3000, 6000)})
		}
		steps = append(steps, reveal)
	}

	return steps
}
