package projections

import "errors"

// A tenure's row is stored under its claim's position; two indexes lead to it.

// beginTenure records the tenure that s.Holder has just begun.
func beginTenure(rows Rows, s Seat) error {
	at := descending(s.Holder.Claimed)
	t := Tenure{
		Handle: s.Handle, Epoch: s.Holder.Epoch, Owner: s.Holder.Owner,
		Claimed: s.Holder.Claimed, ClaimedAt: s.Holder.Since, HadMemory: s.Holder.Level > 0,
	}
	if !t.HadMemory { // the claims of both level-1 releases look the same, but their presences differ
		n, _, err := get[Node](rows, keyNodes+t.NodeID())
		if err != nil {
			return err
		}
		t.HadMemory = n.Answers
	}
	return errors.Join(
		putNew(rows, keyTenures+at, t),
		putNew(rows, keySeatTenure+s.Handle+"/"+at, struct{}{}),
		putNew(rows, keyNodeTenure+s.Holder.NodeID()+"/"+at, struct{}{}),
	)
}

func endTenure(rows Rows, claimed uint64, how Ended) error {
	return changeTenure(rows, claimed, func(t *Tenure) { t.Ended = &how })
}

func changeTenure(rows Rows, claimed uint64, change func(*Tenure)) error {
	key := keyTenures + descending(claimed)
	t, _, err := get[Tenure](rows, key)
	if err != nil {
		return err
	}
	change(&t)
	return put(rows, key, t)
}
