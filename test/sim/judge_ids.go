package sim

import "github.com/seat-tenure/tenure/events"

// parkedForID checks that mail which was parked for its id is not that id's first.
func (j *Judge) parkedForID(e events.MailParked) {
	j.tally.IDsInUse++

	l := letter{e.Handle, e.EventID}
	if first := j.takings.first[l]; first == e.MailSeq && !j.erased.has(l) {
		j.fault("%s on %s was parked for its id, which no mail had before it", e.EventID, e.Handle)
	}
}

// checkOwnIDs checks that a turn has no mail whose id belongs to another conversation. An id is free again once its
// first mail is dropped or erased, or settled without a record in the ledger.
func (j *Judge) checkOwnIDs(d Deed) {
	for _, seq := range d.Seqs {
		l := j.mails[seq]
		first := j.takings.first[l]
		_, dropped := j.drops[first]
		free := dropped || j.erased.has(l) || j.excused[Unwritten+" "+l.seat+" "+l.id]

		if j.contested[seq] && !free {
			j.fault("%v, and the id %s belongs to mail %d of conversation %q", d, l.id, first, j.takings.in[l])
		}
	}
}
