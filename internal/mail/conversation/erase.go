package conversation

import "context"

// Erasures says which turns are an erased customer's; *erased.Turns does.
type Erasures interface {
	// Read returns a number that changes with each erasure that may remove something.
	Read(ctx context.Context) (due uint64, err error)
	Completion(handle string, position uint64, mail, chains []string) bool
	Record(handle, work string, mail, chains []string) bool
}

// erased reports whether an erasure has named an entry.
func (x *Index) erased(e entry) bool {
	if e.work == "" {
		return x.options.Erasures.Completion(e.Handle, e.position, e.mail, e.chains)
	}
	return x.options.Erasures.Record(e.Handle, e.work, e.mail, e.chains)
}

// erase applies to the files the erasures that they have not seen, also those from while the node was down.
func (x *Index) erase(ctx context.Context) error {
	due, err := x.options.Erasures.Read(ctx)
	if err != nil {
		return err
	}
	for _, j := range x.journals() {
		if j.prefix == "" || j.erased == due {
			continue
		}
		if err := x.scrub(j, x.erased); err != nil {
			return err
		}
		if err := j.noteErased(due); err != nil {
			return err
		}
	}
	return nil
}

// scrub removes entries from a journal, and from the heads.
func (x *Index) scrub(j *journal, gone func(entry) bool) error {
	changed, err := j.scrub(gone)
	if changed || err != nil {
		x.heads = nil
	}
	if err != nil {
		return err
	}
	return x.load()
}
