package upgrade_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/statedir"
)

const (
	firstCompany = `roles:
  - {handle: sink, runner: $note}
  - {handle: idle, runner: $note}
`
	secondCompany = "servers: {shop: $shop}\n" + firstCompany + `  - {handle: keeper, runner: $keep}
  - {handle: buyer, runner: $cut, servers: [shop]}
`
	thirdCompany = "estate: {}\n" + secondCompany + officeRoles
)

// companies has a company for each release that uses what the release brought. What the fourth brought needs mail
// servers, and is in customers_test.go. What the fifth brought is in support_test.go, and what the sixth
// brought in workshop_test.go.
var companies = map[build]string{
	second: secondCompany, third: thirdCompany, fourth: thirdCompany, fifth: thirdCompany, sixth: thirdCompany, seventh: thirdCompany,
}

// storeMail leaves the seat idle paused, with completed, parked and waiting mail.
func (n *node) storeMail() {
	n.do("send idle --id done --wait")
	n.do(`send idle --id odd --type odd --data '{"text":"parked"}'`)
	n.await("inbox parked idle -o json", `"odd"`)
	n.do("seat pause idle --reason holiday")
	n.await("seat show idle -o json", `"paused": true`)
	n.do("send sink --id barrier --wait") // by now the inbox has heard of the pause, too
	n.do(`send idle --id w1 --data '{"text":"waiting"}'`)
	n.do("send idle --id w2")
}

// storeMemory leaves a note, and a turn that has acted and still runs.
func (n *node) storeMemory() {
	n.do("send keeper --id fact --wait")
	n.do("send buyer --id order")
	eventually(n.t, "the buyer has acted", func() bool { return len(n.lines("turns")) == 1 && len(n.lines("sink")) == 2 })
	n.await("call ls buyer -o json", "ordered")
	n.do("send sink --id flush --wait")
}

// wantMail checks that what storeMail left under a release is there, before and after the upgrade, and is worked on once.
func (n *node) wantMail(release build) {
	for _, b := range []build{release, current} {
		n.await("seat show idle -o json", `"HELD"`)
		n.do("fleet -o json", fmt.Sprint("\n  \"level\": ", max(levels[b], level.Floor)))
		n.do("seat show idle -o json", `"paused": true`)
		n.do("inbox ls idle -o json", `"w1"`, `"w2"`)
		n.do("inbox peek idle -o json", "waiting")
		n.do("inbox parked idle -o json", `"odd"`)
		n.await("fleet upgrade", "accepted")
		n.stop(syscall.SIGTERM).start(current).ready()
	}
	n.do("seat resume idle --reason back")

	// It is a repeat if the release has left the record of its turn, and is refused otherwise.
	out, err := n.try(n.t.Context(), n.build, "send idle --id done")
	if err != nil && !strings.Contains(fmt.Sprint(out, err), "no longer known") {
		n.t.Errorf("a repeat of completed mail gets %s, %v", out, err)
	}
	n.do("send idle --id last --wait")
	if got, want := n.lines("idle"), []string{"done", "w1", "w2", "last"}; !slices.Equal(got, want) {
		n.t.Errorf("the seat worked on %q, want %q", got, want)
	}
	n.do("audit")
	n.wantNoAlarm("mail_parked", "seats_unplaceable") // the second while the only node is drained
}

func TestDataOfTheFirstRelease(t *testing.T) {
	needBuilds(t)
	t.Parallel()
	n := newSite(t, firstCompany).node("n").start(first).ready()
	n.storeMail()
	n.do("node drain n --reason upgrade")
	n.stop(syscall.SIGTERM).start(current).ready().wantMail(first)

	// A program of that time knows the stream by its former name.
	api, err := client.New(n.addr, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	api.OwnToken(statedir.Token)

	got, err := client.Ask[struct{ Fleet struct{ SeatCount int } }](t.Context(), api, "{ fleet { seatCount } }", nil)
	if err != nil || got.Fleet.SeatCount != 2 {
		t.Errorf("got %+v, %v; want 2 seats", got, err)
	}
	if err := api.Follow(t.Context(), "MEMORY", 0, func(events.Message) error { return io.ErrShortWrite }); !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("following MEMORY: %v", err)
	}
}

// A node is killed in the middle of a turn. This build goes on, hands the data back if it can, and takes it for good.
func TestDataOfLaterReleases(t *testing.T) {
	eachUpgrade(t, promised, func(t *testing.T, release build) {
		n := newSite(t, companies[release]).node("n").start(release).ready()
		office := levels[release] >= level.Two
		if office {
			n.storeOffice("before")
		}
		n.storeMail()
		n.storeMemory()
		n.do("event export --file history.jsonl")
		n.stop(syscall.SIGKILL).start(current).ready()

		n.do("send buyer --id order --wait")
		n.await("call ls buyer -o json", "ordered") // results are listed for half a minute after their mail
		if turns := n.lines("turns"); len(turns) != 2 || !strings.Contains(turns[1], `"before":`) || !strings.Contains(turns[1], "ordered") {
			t.Errorf("the second attempt was not told what the first did: %q", turns)
		}
		n.do("send sink --id last --wait")
		if orders, mail := n.lines("orders"), n.lines("sink"); len(orders) != 1 || len(mail) != 4 {
			t.Errorf("VIOLATION: the cut turn acted twice: orders %q, mail %q", orders, mail)
		}
		// A release to which there is a way back reads what this build has added.
		n.do("send keeper --from chat:ada --conversation c --wait")
		if office {
			n.finishOffice("before", "done")
			n.storeOffice("between")
		}
		n.stop(syscall.SIGTERM).start(release.wayBack()).ready().do("send keeper --wait")
		if office {
			n.finishOffice("between", "done")
			n.storeOffice("after")
		}
		n.do("audit")
		n.stop(syscall.SIGTERM).start(current).ready().wantMail(release)
		if office {
			n.finishOffice("after", "done")
			n.wantOfficeWorkedOnce("before", "between", "after")
		}
		n.await("memory recall keeper ferry", "leaves at noon")
		n.do("memory ls keeper --kind episode -o json", "episode-")
		n.do("audit --file history.jsonl")
	})
}
