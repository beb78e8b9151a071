package graph

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// MarkTexts returns the texts of each job's marks, as a person with the access decide reads them. Of d it uses Views, Host,
// Company, Inboxes and Jobs.
func MarkTexts(ctx context.Context, d Deps, person string, jobs []events.JobRecorded) (texts [][]string, failed error) {
	texts = make([][]string, len(jobs))
	ctx = context.WithValue(ctx, callerKey{}, caller{name: person, role: RoleDecide, person: true})
	err := d.withReading(ctx, func(ctx context.Context, _ *reading) {
		r := queryResolver{&resolver{deps: &d}}.newJobReading()
		for i, j := range jobs {
			marks, err := r.marks(ctx, j)
			if failed = err; err != nil {
				return
			}
			for _, m := range marks {
				texts[i] = append(texts[i], m.Text)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	return texts, failed
}
