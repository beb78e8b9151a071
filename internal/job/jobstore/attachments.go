package jobstore

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// Attachments returns the files that a seat's open jobs, and its questions to other seats, will resume with.
func (r Reader) Attachments(ctx context.Context, handle string) (files []events.Attachment, _ error) {
	jobs := map[string]job.Record{}
	// Scan leaves out the questions to other seats. A record that cannot be read resumes nothing.
	if err := r.ScanAll(ctx, handle, func(_ string, j job.Record, _ error) {
		jobs[j.Key] = j
		if j.State == events.JobEnded && len(job.Owed(j)) == 0 {
			delete(jobs, j.Key)
		}
	}); err != nil {
		return nil, err
	}
	for _, j := range jobs {
		for _, m := range j.Mail {
			files = append(files, m.Attachments...)
		}
		for _, m := range job.Messages(j) {
			said, err := r.Said(ctx, j, m)
			if err != nil {
				return nil, err
			}
			files = append(files, said.Attachments...)
		}
		for _, v := range job.Contexts(&j) {
			if v.IsZero() || j.State == events.JobEnded {
				continue
			}
			var kept struct {
				Events, Results []struct{ Attachments []events.Attachment }
			}
			data, err := r.Load(ctx, j, *v)
			if err == nil {
				err = json.Unmarshal(data, &kept)
			}
			if err != nil {
				return nil, err
			}
			for _, e := range slices.Concat(kept.Events, kept.Results) {
				files = append(files, e.Attachments...)
			}
		}
	}
	return files, nil
}
