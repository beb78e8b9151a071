package mailid

// Claims knows the owners of the ids of a seat's unsettled mail. The zero value is empty.
//
// Mail must be added in the order of the inbox. Only mail whose verdict is not Foreign is removed, and only once.
type Claims struct{ byID map[string]claim }

type claim struct {
	owner Owner
	mails int // at least 1
}

// Add takes in a mail, and returns Own unless its id belongs to other mail, or to restored mail.
func (c *Claims) Add(id string, o Owner) Verdict {
	first, claimed := c.byID[id]
	v := o.Behind(first.owner, claimed)
	if !claimed {
		first.owner = o
		v = Own
	}
	if v.Foreign() {
		return v
	}

	if c.byID == nil {
		c.byID = map[string]claim{}
	}
	first.mails++
	c.byID[id] = first

	return v
}

// Remove takes out a mail that is settled. From then on its record says whose the id is.
func (c *Claims) Remove(id string) {
	first := c.byID[id]
	if first.mails--; first.mails > 0 {
		c.byID[id] = first
		return
	}
	delete(c.byID, id)
}
