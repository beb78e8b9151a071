package cli

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

const (
	homeAlarms = `{ alarms { id text } }` // Home shows each text as it is
	noAlarms   = `"alarms":\[\]`
)

func answering(service string, status int) func(*rental, bool) {
	return func(r *rental, broken bool) {
		r.statuses.Delete(service)
		if broken {
			r.statuses.Store(service, status)
		}
	}
}

func TestEachBrokenDependencyRaisesAnAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		set            func(r *rental, broken bool)
		tool, id, text string
	}{
		"provider's key": {answering("model", 401), "velo__booking", "provider/a/main/big", "main/big fail: its key"},
		"provider down":  {answering("model", 503), "velo__booking", "provider/a/main/big", "main/big fail: it is unavailable"},
		"REST":           {answering("rest", 401), "velo__booking", "server/support/velo", "3 calls to velo failed: 401 Unauthorized"},
		"MCP's token":    {answering("mcp", 401), "bank__pay", "server/support/bank", "calls to bank failed: 401 Unauthorized"},
		"MCP down":       {answering("mcp", 502), "bank__pay", "server/support/bank", "calls to bank failed: 502 Bad Gateway"},
		"callback":       {answering("callback", 404), "velo__booking", "channel/support/callback:desk", "callback:desk failed: 404 Not Found"},
		"mailbox": {func(r *rental, broken bool) {
			r.imapDown.Store(broken)
			r.mail.Fail(emailtest.Faults{Down: true}) // which ends the connections
			r.mail.Fail(emailtest.Faults{})
		}, "velo__booking", "mailbox/support", "its e-mail cannot be read"},
		"secret": {func(r *rental, broken bool) {
			r.setSecret("velo-token", map[bool]string{false: "a-token-of-the-api"}[broken])
		}, "velo__booking", "secret/a/velo-token", "the secret velo-token cannot be read"},
		"disk": {func(r *rental, broken bool) { r.diskIsBad.Store(broken) }, "velo__booking", "disk/a", "its disk has refused a write"},
	} {
		t.Run(name, func(t *testing.T) {
			inRental(t, func(r *rental) {
				kind, _, _ := strings.Cut(c.id, "/")
				r.write("before", c.tool)
				r.Advance(time.Minute)
				r.ask("reader", homeAlarms, noAlarms)

				deadline := time.Now().Add(2 * time.Minute)
				c.set(r, true)
				for i := range 3 {
					r.write(fmt.Sprint("customer-", i), c.tool)
				}
				r.Advance(time.Until(deadline))

				r.ask("reader", homeAlarms, `\[{"id":"`+c.id+`","text":"[^"]*`+c.text+`[^"]*"}\]`)
				r.ask("limited", homeAlarms, noAlarms)
				r.ask("maren", homeAlarms, noAlarms)
				r.match("tenure fleet", r.fleet(), `(?s)alarms +1\n.*`+c.id+`.*`+c.text)
				r.match("the metric", r.metric(), `"`+kind+`"} 1`)
				r.match("the log", fmt.Sprint(r.node.Log), `alarm_raised.*`+c.id)
				if alert := r.match("one alert", r.sent(), `^ada@velo.example Alert: failing service .*`+c.text+`.*$`); strings.Contains(alert, "private") {
					r.t.Errorf("the alert quotes the service: %s", alert)
				}

				c.set(r, false)
				r.write("after", c.tool)
				r.Advance(6 * time.Minute)

				r.ask("reader", homeAlarms, noAlarms)
				r.match("tenure fleet", r.fleet(), `lease +45s\n\nNODE`)
				r.match("the metric", r.metric(), `"`+kind+`"} 0`)
				r.match("its end", r.sent(), `^ada@velo.example Resolved: failing service .*$`)
			})
		})
	}
}

func TestRepliesThatFailOverSMTPRaiseAnAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		port      string
		faults    emailtest.Faults
		customers int // the fewest that raise it
	}{
		"wrong port":         {port: ":2525", customers: 1},
		"refused recipients": {faults: emailtest.Faults{Refuse: 451}, customers: 5},
	} {
		t.Run(name, func(t *testing.T) {
			inRental(t, func(r *rental) {
				open := strings.Replace(r.doc, "allow: []", `allow: ["*"]`, 1)
				r.apply(strings.Replace(open, "smtp://localhost", "smtp://localhost"+c.port, 1))
				r.mail.Fail(c.faults)
				for i := range c.customers {
					r.ask("reader", homeAlarms, noAlarms)
					r.mail.Deliver("help@velo.example", fmt.Sprintf("From: customer-%d@c.example\nMessage-ID: <%[1]d@c.example>\n\nHello", i))
					r.Advance(time.Minute)
				}
				r.ask("reader", homeAlarms, `\[{"id":"channel/support/e-mail","text":"\d+ attempts to post to e-mail failed[^"]*"}\]`)

				r.mail.Fail(emailtest.Faults{})
				r.apply(open)
				r.Advance(10 * time.Minute)

				r.ask("reader", homeAlarms, noAlarms)
				if sent := r.sent(); strings.Count(sent, "@c.example Sorry.") != c.customers {
					r.t.Errorf("got %s, want %d replies", sent, c.customers)
				}
			})
		})
	}
}

func TestOneCustomersMistakeRaisesNoAlarm(t *testing.T) {
	inRental(t, func(r *rental) {
		r.write("content", "velo__booking")
		r.write("angry", "escalate")
		r.statuses.Store("rest", http.StatusNotFound)
		for range 6 {
			r.write("mistaken", "velo__booking")
		}
		r.Advance(10 * time.Second)

		const failed = `{ conversationsWithFailedCalls(first: 2) { edges { node { conversation state } } } }`
		const week = `{ week { conversations escalations failedCalls } }`
		r.ask("reader", homeAlarms, noAlarms)
		r.ask("reader", failed, `\[{"node":{"conversation":"mistaken","state":"DONE"}}\]`)
		r.ask("reader", `{ failedCalls(handle: "support", conversation: "mistaken") { why } }`, `\[({"why":"GET /rest/booking: 404[^"]*"},?){6}\]`)
		r.ask("limited", failed, `"edges":\[\]`)
		r.ask("ada", `{ failedCalls(handle: "support", conversation: "angry") { why } }`, `^error: .*failedCalls`)
		r.ask("reader", week, `\[({"conversations":0,"escalations":0,"failedCalls":0},){6}{"conversations":3,"escalations":1,"failedCalls":6}\]`)

		for i := range 4 { // so the path is wrong
			r.write(fmt.Sprint("customer-", i), "velo__booking")
		}
		r.ask("reader", homeAlarms, `10 calls to velo failed: 404 Not Found`)

		r.ask("root", `mutation { erase(conversation: "mistaken", reason: "asked") { id } }`, `"id"`)
		r.Advance(10 * time.Second)
		r.ask("reader", week, `{"conversations":6,"escalations":1,"failedCalls":4}\]`)
	})
}

func TestAnAlarmOutlastsItsNode(t *testing.T) {
	inRental(t, func(r *rental) {
		r.statuses.Store("rest", http.StatusUnauthorized)
		for range 3 {
			r.write("customer", "velo__booking")
		}
		r.Advance(10 * time.Second)

		r.node.Kill()
		r.start("b")
		r.write("waiting", "velo__waive") // which asks for approval, and shows nothing of the server
		r.ask("reader", homeAlarms, `3 calls to velo failed`)

		r.statuses.Delete("rest")
		r.write("customer", "velo__booking")
		r.ask("reader", homeAlarms, noAlarms)
	})
}

func TestAnApproverHearsOfHerFailedCall(t *testing.T) {
	for status, text := range map[int]string{409: "maren approved has failed", 500: "not known whether the call of velo__waive"} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			inRental(t, func(r *rental) {
				r.statuses.Store("rest", status)
				r.write("customer", "velo__waive")
				r.Advance(5 * time.Second)
				r.match("the request", r.sent(), `^maren@.*$`)
				r.ask("reader", `{ conversationsWithFailedCalls { edges { cursor } } }`, `"edges":\[\]`)

				id := r.ask("maren", `{ jobs { edges { node { id } } } }`, `job-\w+`)
				r.ask("maren", fmt.Sprintf(`mutation { approveJob(id: %q) { __typename } }`, id), `Accepted`)
				r.Advance(time.Second)
				r.node.Kill()
				r.start("a")
				r.Advance(time.Minute)

				r.match("one message", r.sent(), `^maren@.*`+text+`.*https://velo.example/#jobs\?job=`+id+`.*$`)
				r.ask("maren", fmt.Sprintf(`{ job(id: %q) { why } }`, id), http.StatusText(status))

				mark := fmt.Sprintf(`mutation { markAlarmSeen(id: %q) }`, id)
				r.ask("ada", mark, `:false`)
				r.ask("limited", mark, `:false`)
				r.ask("reader", mark, `^error: `)
				r.ask("maren", homeAlarms, text)
				r.ask("maren", mark, `:true`)

				r.Advance(time.Minute)
				r.ask("reader", homeAlarms, noAlarms)
				r.match("no more messages", r.sent(), `^$`)
			})
		})
	}
}

func TestAModelThatRejectsEverybodyRaisesAnAlarm(t *testing.T) {
	inRental(t, func(r *rental) {
		r.apply(strings.Replace(r.doc, "    supervisor:", "    concurrency: 8\n    supervisor:", 1))
		r.statuses.Store("model", http.StatusBadRequest)
		for i := range 5 {
			r.write(fmt.Sprint("customer-", i), strings.Repeat("x", 100*i))
		}
		r.ask("reader", homeAlarms, `main/big fail: it rejects them as invalid`)
	})
}

func TestADayWithoutRecordsIsUnknown(t *testing.T) {
	inRental(t, func(r *rental) {
		r.apply(r.doc + "retention: {turns: 0s}\n")
		r.write("unrecorded", "velo__booking")
		r.Advance(5 * time.Minute)

		r.apply(r.doc)
		r.write("recorded", "velo__booking")
		r.ask("reader", `{ week { conversations failedCalls } }`, `:0},{"conversations":2,"failedCalls":null}\]`)
	})
}

func TestAStrangersAlarmHidesNoOutage(t *testing.T) {
	inRental(t, func(r *rental) {
		r.statuses.Store("rest", http.StatusNotFound)
		for i := range 5 {
			r.write(fmt.Sprint("stranger-", i), "velo__booking")
		}
		r.Advance(2 * time.Minute)
		r.match("her alert", r.sent(), `^ada.*5 calls to velo failed: 404.*$`)

		for range 3 {
			r.statuses.Store("rest", http.StatusServiceUnavailable)
			r.write("customer", "velo__booking")
			r.statuses.Store("rest", http.StatusNotFound)
			r.write("stranger-0", "velo__booking")
		}
		r.Advance(4 * time.Minute)
		r.match("the outage", r.sent(), `^ada.*Alert.*3 calls to velo failed: 503.*$`)
	})
}

func TestAnApproverSeesWhoWroteWhatInASharedTurn(t *testing.T) {
	inRental(t, func(r *rental) {
		r.ask("root", `mutation { pauseSeat(handle: "support", reason: "to gather mail") { __typename } }`, `Accepted`)
		r.Advance(time.Second)
		for _, mail := range []string{`sender: {platform: "site", id: "eve"}, data: {text: "please-velo__waive"}`, `sender: {platform: "site", id: "bob"}, data: {text: "Thanks"}`} {
			r.ask("root", `mutation { sendMessage(handle: "support", type: "task_assigned", conversation: "ticket", `+mail+`) { id } }`, `"id"`)
		}
		r.ask("root", `mutation { resumeSeat(handle: "support", reason: "go on") { __typename } }`, `Accepted`)
		r.Advance(5 * time.Second)

		r.ask("maren", `{ jobs(first: 1) { edges { node { background { message } } } } }`, `site:eve wrote:.*please.*site:bob wrote:.*Thanks`)
	})
}

func TestNoticesShareTheTokenOfAnOAuthAccount(t *testing.T) {
	inRental(t, func(r *rental) {
		outside := r.match("the company", r.doc, `(http://.*)/rest`)
		r.apply(strings.Replace(r.doc, "password: mailbox", `oauth: {token_url: "`+outside+`/token", client_id: velo, client_secret: "${secret:mailbox}"}`, 1))
		r.write("customer", "velo__waive")
		r.Advance(time.Minute)

		r.match("the request", r.sent(), `^maren@.*$`)
		r.match("tokens", fmt.Sprint(r.tokens.Load()), `^1$`)
	})
}
