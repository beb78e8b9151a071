package email_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"sync"
)

const (
	signReplies = "Sign each reply." // what the draft adds to the prompt
	signature   = " Your print shop"
)

// A rehearsal is a command that runs while the day goes on.
type rehearsal struct {
	sync.WaitGroup
	lookups int    // how often the shop had been asked for the order before
	report  string // set when the command has ended
}

// beginRehearsal tries a new prompt on the two turns of the first refund, and returns when the model holds one.
// It may never hold both: under a cap, a rehearsal's first request runs alone, until its cost is known.
// The node at api must survive the command.
func (d *day) beginRehearsal(api string) *rehearsal {
	const before = "Ask ada when you are unsure."
	d.write("draft.yaml", strings.Replace(d.read(filepath.Join(d.dir, "company.yaml")), before, signReplies+" "+before, 1))
	key := d.conversationOf(d.first)
	d.until("both turns of the first refund are on record", func() bool {
		all, _ := d.conversations(api)
		return all[key].State == "DONE" && strings.Contains(all[key].whole, d.first.want[1]) && all[key].recorded("")
	})

	r := &rehearsal{lookups: d.seen.Count("^lookup " + d.first.order)}
	d.t.Cleanup(r.Wait)
	r.Go(func() {
		var err error
		r.report, err = d.try(api, "rehearse", "support", "--company", "draft.yaml", "--conversation", key, "-o", "json")
		if err != nil && d.t.Context().Err() == nil {
			d.t.Errorf("%v\n%s", err, r.report)
		}
	})
	d.until("the model holds a rehearsed turn", func() bool { return d.seen.Count("^rehearsing") > 0 })
	return r
}

// checkRehearsal checks that the next holder has finished the rehearsal without calling the shop. That the customer
// hears nothing of it, and gets no second refund, is checked with all the others.
func (d *day) checkRehearsal(r *rehearsal) {
	r.Wait()
	var report struct {
		Turns []struct {
			SameCalls     bool
			Before, After struct{ Reply string }
		}
	}
	d.must(json.Unmarshal([]byte(r.report), &report))
	if len(report.Turns) != 2 {
		d.t.Fatalf("the rehearsal has %d turns, want 2:\n%s", len(report.Turns), r.report)
	}
	answering, asking, reply := report.Turns[0], report.Turns[1], d.first.want[1] // the newest comes first
	if !asking.SameCalls || !answering.SameCalls || answering.Before.Reply != reply || answering.After.Reply != reply+signature {
		d.t.Errorf("want the same calls, and the reply with a signature:\n%s", r.report)
	}
	if n := d.seen.Count("^rehearsing " + d.first.order); n < 3 {
		d.t.Errorf("the model was sent the draft's turns %d times, want one before the kill and both after it", n)
	}
	if n := d.seen.Count("^lookup " + d.first.order); n != r.lookups {
		d.t.Errorf("the rehearsal has called the shop %d times", n-r.lookups)
	}
}
