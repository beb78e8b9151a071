package mailid

// A Verdict says whose an id is, as seen by one owner who wants to use it.
type Verdict uint8

const (
	// Unknown is the zero value, so that what nobody has read never counts as Free.
	Unknown Verdict = iota
	// Free means that no mail has the id.
	Free
	// Own means that the id is the asking owner's.
	Own
	// Contested means that another owner has a claim, but a place that could overrule it is Unknown.
	Contested
	// Taken means that the id is another owner's.
	Taken
	// Altered means that the asking owner has used the id for other data. Only a place says so: Whose calls it Taken.
	Altered
	// Unproven means that a completion has the id, and cannot show whether it is of the same mail. It does not rule out a
	// caller who waits for that completion.
	Unproven
)

// Claimed reports whether some mail is known to have the id.
func (v Verdict) Claimed() bool { return v != Unknown && v != Free }

// Foreign reports whether the best claim that is known is another owner's.
func (v Verdict) Foreign() bool { return v == Contested || v == Taken || v == Altered }

// Evidence has the verdict of each place in which mail with an id can be. The places are in the order of their rank.
type Evidence struct {
	// Completed ranks first, since callers are given the completion whatever else has the id.
	Completed Verdict
	// Kept is mail that waits for a person. It outranks parked mail, because an operator's replay can get ahead of that.
	Kept Verdict
	// Parked is mail that can still be replayed, unless it was parked for its id.
	Parked Verdict
	// Waiting is the first unsettled mail in the inbox.
	Waiting Verdict
}

// Whose decides whose an id is: the highest place that has a claim says so. The result is Free, Own, Unproven or Taken
// only if nothing that an Unknown place might hold could change it.
func Whose(e Evidence) Verdict {
	certain := true
	for _, v := range e.ranked() {
		switch {
		case v == Unknown:
			certain = false
		case v == Free:
		case certain && v == Altered:
			return Taken
		case certain:
			return v
		case !v.Foreign():
			return Unknown
		default:
			return Contested
		}
	}
	if !certain {
		return Unknown
	}

	return Free
}

func (e Evidence) ranked() [4]Verdict { return [...]Verdict{e.Completed, e.Kept, e.Parked, e.Waiting} }

// Refusal returns InUse or OtherData if the best claim that is known rules the mail out, and "" otherwise.
func (e Evidence) Refusal() string {
	for _, v := range e.ranked() {
		switch {
		case v == Altered:
			return OtherData
		case v.Foreign():
			return InUse
		case v.Claimed():
			return ""
		}
	}

	return ""
}

// Against returns the verdict of a place that was read, and in which the mail of first was found or not.
func (o Owner) Against(first Owner, found bool) Verdict {
	switch {
	case !found:
		return Free
	case o.Differs(first):
		return Taken
	case o.Exact && first.Content != "" && o.Content != first.Content:
		return Altered
	}

	return Own
}

// Behind is Against for mail that waits for a turn. If first is restored, its completion may be lost.
func (o Owner) Behind(first Owner, found bool) Verdict {
	if found && first.Restored {
		return Unproven
	}

	return o.Against(first, found)
}
