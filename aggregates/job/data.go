package job

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

const (
	maxInline = 1 << 10 // every holder keeps all records in memory
	partSize  = 512 << 10
)

// Text returns s as a value of a record.
func Text(s string) events.JobData { return events.JobData{Bytes: []byte(s)} }

// Values returns pointers to all values of j, which the caller may set.
func Values(j *Record) []*events.JobData {
	all := append(apart(j), &j.Brief, &j.Result, &j.Log, &j.Args, &j.Requested, &j.Reply)
	j.Exchanges = slices.Clone(j.Exchanges)
	for i := range j.Exchanges {
		all = append(all, &j.Exchanges[i].Question, &j.Exchanges[i].Answer)
	}

	j.Asks = slices.Clone(j.Asks)
	for i := range j.Asks {
		all = append(all, &j.Asks[i].Question, &j.Asks[i].Reply)
	}

	return all
}

// Contexts returns pointers to the values of j that its agent resumes from, which the caller may set.
func Contexts(j *Record) []*events.JobData {
	all := []*events.JobData{&j.Context}
	j.Mail = slices.Clone(j.Mail)
	for i := range j.Mail {
		all = append(all, &j.Mail[i].Context)
	}
	return all
}

// apart returns pointers to the values of j that are never stored in its record. Contexts can so be erased without the
// record, and a taking stays small however many messages it has.
func apart(j *Record) []*events.JobData {
	all := Contexts(j)
	if j.Taking != nil {
		*j, _ = edit(*j)
		for i := range j.Taking.Messages {
			all = append(all, &j.Taking.Messages[i].Body)
		}
	}
	return all
}

// HasPart reports whether a value of j has the part with that digest.
func HasPart(j Record, digest string) bool {
	return slices.ContainsFunc(Values(&j), func(v *events.JobData) bool { return slices.Contains(v.Parts, digest) })
}

// Split moves long values out of j, and returns the parts to store before it.
func Split(j Record) (_ Record, parts []events.JobPartStored) {
	always := len(apart(&j)) // they come first
	for i, v := range Values(&j) {
		if len(v.Bytes) == 0 || len(v.Bytes) <= maxInline && i >= always {
			continue
		}
		for chunk := range slices.Chunk(v.Bytes, partSize) {
			parts = append(parts, events.JobPartStored{Handle: j.Handle, Key: j.Key, Data: chunk})
		}
		*v = events.JobData{Parts: digests(v.Bytes)}
	}
	return j, parts
}

func digests(data []byte) (all []string) {
	for chunk := range slices.Chunk(data, partSize) {
		all = append(all, events.Digest(string(chunk)))
	}
	return all
}

// Equal reports whether a value is that text, without reading its parts.
func Equal(v events.JobData, text string) bool {
	if len(v.Parts) > 0 {
		return slices.Equal(v.Parts, digests([]byte(text)))
	}
	return string(v.Bytes) == text
}

// Inline returns a value that is short enough to stay in its record, or else the digests of its parts. So equal values
// give equal results, whether or not they have been stored.
func Inline(v events.JobData) (data []byte, parts []string) {
	if len(v.Bytes) > maxInline {
		return nil, digests(v.Bytes)
	}
	return v.Bytes, v.Parts
}
