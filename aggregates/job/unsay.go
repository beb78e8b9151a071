package job

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Unsaid takes the place of an erased person's words. It is not empty, because that would open an answered question again.
const Unsaid = "(erased)"

// Unsay returns j without the words of a person: her answers, and her reason for denying or cancelling it. hers tells the
// names of her tokens and her role. What she has decided stays, with her name, because an audit needs that.
func Unsay(j Record, hers func(name string) bool) (_ Record, changed bool) {
	j, changed = unsayAnswers(j, hers)

	if reasoned := j.Outcome == events.JobDenied && j.Why != "" && j.Why != Unsaid; reasoned && hers(j.By) {
		j.Why, changed = Unsaid, true
	}
	if CancelledByOperator(j) {
		by, reason, _ := strings.Cut(strings.TrimPrefix(j.Failure, cancelledBy), ": ")
		if reason != "" && reason != Unsaid && hers(by) {
			j.Failure, changed = cancelledBy+by+": "+Unsaid, true
		}
	}

	return j, changed
}

func unsayAnswers(j Record, hers func(name string) bool) (_ Record, changed bool) {
	othersLeft := false
	for i, x := range j.Exchanges {
		if x.Answer.IsZero() || Equal(x.Answer, Unsaid) {
			continue
		}

		authors := []string{x.By}
		if x.By == "" { // release 0.6.0 kept only who was asked, and who answered last
			authors = []string{j.To, j.By}
		}
		if !slices.ContainsFunc(authors, hers) {
			othersLeft = true
			continue
		}

		j.Exchanges = slices.Clone(j.Exchanges)
		j.Exchanges[i].Answer = Text(Unsaid)
		changed = true
	}

	if changed && !othersLeft { // only answers bring files, and nothing says which answer has brought which
		j.Mail = slices.Clone(j.Mail)
		for i := range j.Mail {
			j.Mail[i].Attachments = nil
		}
	}

	return j, changed
}
