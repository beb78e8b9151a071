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
	all := []*events.JobData{&j.Context, &j.Brief, &j.Result, &j.Log, &j.Args, &j.Reply}
	j.Exchanges = slices.Clone(j.Exchanges)
	for i := range j.Exchanges {
		all = append(all, &j.Exchanges[i].Question, &j.Exchanges[i].Answer)
	}
	return all
}

// Split moves long values out of j, and returns the parts to store before it. The context always moves, so
// that it can be erased without the record.
func Split(j Record) (_ Record, parts []events.JobPartStored) {
	for _, v := range Values(&j) {
		if len(v.Bytes) == 0 || len(v.Bytes) <= maxInline && v != &j.Context {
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

func equal(v events.JobData, text string) bool {
	if len(v.Parts) > 0 {
		return slices.Equal(v.Parts, digests([]byte(text)))
	}
	return string(v.Bytes) == text
}
