package demo

import (
	"context"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// wordPause lets a visitor see that the reply streams, as a model's would.
const wordPause = 30 * time.Millisecond

// chat answers a visitor of the web chat.
func chat(a *agent, j job) (string, error) {
	switch {
	case j.outcome == "made":
		return a.stream("Good news: the owner has approved your **free reprint**.")
	case j.outcome != "":
		return a.stream("I am sorry, there will be no reprint.")
	case len(j.files) > 0:
		return a.stream("Thank you, I have your file " + strings.Join(j.files, ", ") + ".")
	case !strings.Contains(strings.ToLower(j.text), "reprint"):
		return a.stream("You wrote: " + j.text + "\n\nI only follow a script. Write **reprint**, and I will ask the owner, who decides in the console (`tenure open`).")
	}
	a.say("asks the owner to approve a visitor's reprint")
	order := map[string]string{"text": "SUMMER SALE", "reason": "A visitor of the web chat asks for a free reprint"}
	switch _, err := a.call("send", map[string]any{"to": "ops", "data": order}); {
	case err == nil: // the role was edited, and needs no approval
		return a.stream("Your reprint is ordered.")
	case !strings.Contains(err.Error(), "approval required"):
		return "", err
	}
	return "", nil
}

// stream shows a reply word by word before it is returned.
func (a *agent) stream(reply string) (string, error) {
	for word := range strings.SplitAfterSeq(reply, " ") {
		if err := a.out.Encode(map[string]string{"type": "text", "text": word}); err != nil {
			return "", err
		}
		retry.Sleep(context.Background(), wordPause)
	}
	return reply, nil
}
