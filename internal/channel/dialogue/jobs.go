package dialogue

import (
	"strconv"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/channel"
)

// maxLaunches is for how many questions of one sandbox a notice is looked for.
const maxLaunches = 5

func (c *composer) job(j Job) {
	if j.Taking != nil && j.Taking.Escalated {
		c.notice(channel.KindEscalated, j.Created, "", job.WaitingID(j.ID(), "0"))
	}
	for n := max(j.Sandbox.Launch-maxLaunches, 0) + 1; n <= j.Sandbox.Launch; n++ {
		c.notice(channel.KindNotice, j.Created, "", job.WaitingID(j.ID(), strconv.Itoa(n)))
	}
	for _, kept := range job.Messages(job.IfDelivered(j.Record)) {
		switch m, read := j.Said[kept.N]; {
		case !read:
		case kept.IsReply():
			post := c.reply(kept.ID, m.Data, kept.At).Post
			post.Owed, post.Lost = !kept.Posted, true
		default:
			c.mail(m, kept.At, "").WaitsForPerson = job.Taken(j.Record) && job.Unanswered(kept)
		}
	}
}
