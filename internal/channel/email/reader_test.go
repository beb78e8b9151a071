package email_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

const ada = "ada@a.example"

func atDesk(t *testing.T, test func(*testing.T, *desk), replace ...string) {
	synctest.Test(t, func(t *testing.T) { test(t, newDesk(t, replace...)) })
}

func TestReadingBeginsAtTheFirstConnectionAndSurvivesMoves(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.deliver(letter(ada, 1))
		d.start(t.Context())
		d.deliver(letter(ada, 2))
		d.expect("2")
		d.stop()
		d.deliver(letter(ada, 3), letter(ada, 2))
		d.start(t.Context())
		d.expect("3")
		d.Fail(emailtest.Faults{Down: true})
		d.deliver(letter(ada, 4))
		advance(time.Hour)
		d.Fail(emailtest.Faults{})
		advance(time.Minute)
		d.expect("4")
	})
}

func TestAServerThatKeepsHangingUpIsNotHammered(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		for range 600 {
			d.Fail(emailtest.Faults{Down: true})
			d.Fail(emailtest.Faults{})
			advance(1001 * time.Millisecond)
		}
		if logins := strings.Count(d.Wire(), " LOGIN "); logins < 10 || logins > 20 {
			t.Errorf("%d logins in ten minutes", logins)
		}
	}, "imaps://"+emailtest.Host, "imap://localhost")
}

func TestPollingWithoutIdle(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.Fail(emailtest.Faults{NoIdle: true})
		d.start(t.Context())
		d.deliver(letter(ada, 1))
		advance(10 * time.Second)
		if d.expect("1"); strings.Contains(d.Wire(), "IDLE") || !strings.Contains(d.Wire(), "EXAMINE") {
			t.Errorf("the client said %s", d.Wire())
		}
	}, "imaps://"+emailtest.Host, "imap://localhost")
}

func TestSomeMessagesGetNoAnswer(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(letter(account, 1), "Return-Path: <>\n"+letter(ada, 2), "List-Id: x\n"+letter(ada, 3), "Auto-Submitted: auto-replied\n"+letter(ada, 4),
			letter("eve@nota.example", 5), letter("nobody", 6), "X: \xff\n\n\x00", letter(ada, 3), letter("boss@shop.example", 7))
		if mail := d.expect("3", "7"); len(d.Sent()) > 0 || d.log.Count("email_skipped") != 7 {
			t.Errorf("%d replies\n%s", len(d.Sent()), d.log.String())
		} else if human, is := d.current().HumanOf(mail[1].Sender); is {
			t.Errorf("an e-mail speaks as %s", human)
		}
	}, `["*"]`, `["@a.example", shop.example]`)
}

func TestARevisionChangesTheAccount(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.apply("email_account", "#")
		d.start(t.Context())
		d.apply(`["*"]`, "[]")
		d.deliver(letter(ada, 1))
		d.expect()
		d.apply("imaps://", "imap://") // another server may have other UIDs
		d.deliver(letter(ada, 2))
		d.expect("2")
		d.apply("email_account", "#")
		d.deliver(letter(ada, 3))
		if d.expect(); d.log.Count("email_renumbered") != 1 {
			t.Error(d.log.String())
		}
	})
}

func TestAnAccountWithoutIMAPOnlySends(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.apply(`imap: "imaps://`+emailtest.Host+`", `, "", `, allow: ["*"]`, "")
		d.deliver(letter(ada, 1))
		advance(5 * time.Minute)

		d.expect()
		if why := d.readers.Unread(); len(why) > 0 {
			t.Errorf("it tries to read: %v", why)
		}

		notice := (&filingDesk{desk: d}).post(channel.KindDirect)
		if _, err := d.mailer().Send(t.Context(), notice); err != nil {
			t.Error(err)
		}
		advance(time.Minute)
	})
}

func TestTheBoundOnRepliesSurvivesAMove(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(letter(ada, 1))
		d.expect("1")
		for n := 2; n < 6; n++ {
			d.start(t.Context())
			d.deliver(letter([]string{"ada+tag@a.example", ada}[n%2], n))
			advance(time.Second)
		}
		d.deliver(letter("bob@b.example", 6))
		d.expect("2", "6")
		d.expectNotices(channel.KindTooMany, 1)
		advance(24 * time.Hour)
		d.deliver(letter(ada, 7))
		d.expect("7")
	}, "password:", "max_replies: 2, password:")
}

func (d *desk) expectNotices(kind string, want int) {
	d.t.Helper()
	for _, s := range d.Sent() {
		if _, c := parse(string(s.Raw)); !strings.HasPrefix(c.Text, channel.Notice(kind)) || s.To[0] != ada {
			d.t.Errorf("%s got %q", s.To, c.Text)
		}
	}
	if got := len(d.Sent()); got != want {
		d.t.Errorf("%d notices, want %d", got, want)
	}
}

func TestAMessagePastALimitIsRefusedAndBlocksNothing(t *testing.T) {
	with := func(n int, files ...string) string {
		header, text, _ := strings.Cut(letter(ada, n), "\n\n")
		return header + "\n" + multipart("mixed", append([]string{"\n" + text}, files...)...)
	}
	const file, logo = "Content-Type: image/png; name=a.png\n\n", "Content-Type: image/png\nContent-ID: <1>\n\n"
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(with(1, slices.Repeat([]string{file}, 11)...), letter(ada, 2)+strings.Repeat("a", 256<<10))
		refused := 2
		if !testing.Short() {
			d.deliver(with(3, file+strings.Repeat("a", 20<<20+1)), with(4, file+strings.Repeat("a", 64<<20)))
			refused = 4
		}
		d.deliver(with(5, append(slices.Repeat([]string{logo}, 11), file+strings.Repeat("a", 1<<20))...))
		if files := d.expect("5")[0].Attachments; files[0].Name != "a.png" || files[0].Bytes != 1<<20 {
			t.Errorf("the files are %v", files)
		}
		d.expectNotices(channel.KindTooLarge, refused)
		if whole := "<0.67108865>"; strings.Count(d.Wire(), whole) != 2+refused/4 {
			t.Errorf("the client fetched %d whole messages, among them one that it knew to be too large", strings.Count(d.Wire(), whole))
		}
	}, "imaps://"+emailtest.Host, "imap://localhost")
}

func TestAPoisonousMessageBlocksNothingAndIsNotLost(t *testing.T) {
	for _, kills := range []bool{false, true} {
		atDesk(t, func(t *testing.T, d *desk) {
			d.start(t.Context())
			d.Fail(emailtest.Faults{Poison: 1, PoisonKills: kills})
			d.deliver(letter(ada, 1), letter(ada, 2))
			advance(10 * time.Second)
			d.expect("2")
			d.start(t.Context())
			d.deliver(letter(ada, 3))
			advance(10 * time.Minute)
			d.expect("3")
			d.Fail(emailtest.Faults{Poison: 4, PoisonKills: kills})
			d.deliver(letter(ada, 4))
			advance(5 * time.Minute)
			d.expect("1")
			d.stop()
			advance(24 * time.Hour)
			d.start(t.Context())
			if d.log.Count("email_unreadable") != 1 || len(d.position().Deferred) > 0 {
				t.Errorf("after a day, %v is still deferred\n%s", d.position().Deferred, d.log.String())
			}
		})
	}
}

// TestRenumberingRepeatsNothingAndLosesNothing has more messages than a position names. The folder is rebuilt a
// month later: in another order, without some messages, with new dates or the old, and in part after the seat is back.
func TestRenumberingRepeatsNothingAndLosesNothing(t *testing.T) {
	type message struct {
		text string
		at   time.Time
	}
	for seed := range uint64(4) {
		if testing.Short() && seed > 1 {
			break
		}
		atDesk(t, func(t *testing.T, d *desk) {
			random, resetDates := rand.New(rand.NewPCG(seed, 0)), seed%2 == 1
			var all []message
			arrive := func(n int, apart time.Duration) (texts []string) {
				for range n {
					advance(apart)
					received := "Received: by mx; " + time.Now().Format(time.RFC1123Z) + "\n"
					all = append(all, message{received + letter(fmt.Sprintf("c%d@a.example", len(all)), len(all)), time.Now()})
					d.deliver(all[len(all)-1].text)
					texts = append(texts, strconv.Itoa(len(all)-1))
				}
				return texts
			}
			arrive(270, time.Hour)
			d.start(t.Context())
			d.expect(arrive([]int{20, 270}[seed/2], 0)...)
			for range 2 {
				d.stop()
				unread := arrive(3, 0) // a second after the last that was read
				advance(30 * 24 * time.Hour)
				unread = append(unread, arrive(3, time.Minute)...)
				d.Empty(account)
				var want []string
				for i, n := range random.Perm(len(all)) {
					m, isUnread := all[n], slices.Contains(unread, strconv.Itoa(n))
					if i == len(all)-20 {
						d.start(t.Context())
					}
					if resetDates {
						m.at = time.Now()
					}
					if isUnread {
						want = append(want, strconv.Itoa(n))
					}
					if isUnread || random.IntN(10) > 0 {
						d.DeliverAt(account, m.text, m.at)
					}
				}
				d.expect(want...)
				d.expect(arrive(1, time.Minute)...)
			}
			if _, parked := d.taken(); len(parked) > 0 {
				t.Errorf("%d messages were parked", len(parked))
			}
			if p := d.position(); len(p.Recent) > 300 || p.Horizon == 0 {
				t.Errorf("the position has %d stamps, and the horizon %d", len(p.Recent), p.Horizon)
			}
		}, "imaps://"+emailtest.Host, "imap://localhost")
	}
}

// TestRenumberingInABurst loses its UIDs halfway through more messages of one second than a position usually names.
func TestRenumberingInABurst(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		at := time.Now()
		fill := func(n int) {
			for i := range n {
				d.DeliverAt(account, "List-Id: x\n"+letter(ada, i), at)
			}
		}
		fill(300)
		d.expect()
		d.stop()
		d.Empty(account)
		fill(300)
		d.DeliverAt(account, letter(ada, 300), at)
		d.start(t.Context())
		if d.expect("300"); d.log.Count("email_skipped") != 300 {
			t.Errorf("%d messages were skipped", d.log.Count("email_skipped"))
		}
	}, "imaps://"+emailtest.Host, "imap://localhost")
}

func TestARestoredServerGivesOutUIDsAgain(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.start(t.Context())
		d.deliver(letter(ada, 1), letter(ada, 2), letter(ada, 3))
		d.expect("1", "2", "3")
		d.stop()
		d.Provider = emailtest.New(t, account) // with the same UIDVALIDITY
		d.deliver(letter(ada, 1), letter(ada, 4))
		d.start(t.Context())
		d.expect("4")
	})
}
