package jobhost

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// laterFiles returns the files of the mail that answered or joined j, which come with the event that resumes it. It
// takes them out of a.later, which the agent gets as that event's data.
func (a *attempt) laterFiles(j job.Record) (files []events.Attachment) {
	for _, m := range j.Mail {
		files = append(files, m.Attachments...)
	}
	for i := range a.later.Events {
		files, a.later.Events[i].Attachments = append(files, a.later.Events[i].Attachments...), nil
	}
	return files
}

// Attachments returns the files that a seat's open jobs, and its questions to other seats, will resume with.
func (r Reader) Attachments(ctx context.Context, handle string) (files []events.Attachment, _ error) {
	jobs := map[string]job.Record{}
	if _, err := r.scan(ctx, handle, func(m events.Message) { // Scan leaves out the questions to other seats
		j, _ := r.decode(m) // one that cannot be read resumes nothing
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
