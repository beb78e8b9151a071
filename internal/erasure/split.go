package erasure

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// maxListed bounds each list of an event, which must fit one message.
const maxListed = 4096

// Split divides what was found into events that each fit a message.
func Split(e events.ErasureFound) (parts []events.ErasureFound) {
	for i := 0; i == 0 || i*maxListed < max(len(e.Chains), len(e.Mail), len(e.Work), len(e.Waiting), len(e.Parked)); i++ {
		p := e
		p.Chains, p.Mail, p.Work = page(e.Chains, i), page(e.Mail, i), page(e.Work, i)
		p.Waiting, p.Parked = page(e.Waiting, i), page(e.Parked, i)
		parts = append(parts, p)
	}
	return parts
}

func page[T any](all []T, i int) []T {
	return slices.Clip(all[min(len(all), i*maxListed):min(len(all), (i+1)*maxListed)])
}

// Completion returns the event that ends an erasure.
func Completion(id string, shared []string) events.ErasureCompleted {
	return events.ErasureCompleted{ID: id, Shared: append([]string{}, page(shared, 0)...)}
}
