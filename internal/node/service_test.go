package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const refundCall = `"type":"call","id":"1","tool":"shop__refund"`

func TestAFaultyServiceFailsOnlyItsTurn(t *testing.T) {
	sends := func(message string) func(*servicetest.Turn) {
		return func(t *servicetest.Turn) { t.Send(message) }
	}
	floods := func(fields string) func(*servicetest.Turn) {
		return func(t *servicetest.Turn) {
			for n := 0; n < 2000 && t.Write(fields); {
				n++
			}
		}
	}

	faults := map[string]func(*servicetest.Turn){
		"gave no answer within 1m0s":       func(*servicetest.Turn) {},
		"line 1 .*not a JSON object":       sends("<html>"),
		"unknown type":                     sends(`{"type":"hello"}`),
		"of the current turn":              sends(`{"type":"done","run":"another"}`),
		`failed: its token is \W+\w+\W; t`: sends(`{"type":"failed","why":"its token is ` + serviceToken + `"}`),
		"over 1024 calls":                  floods(refundCall),
		"code 4401 when it was 3s old": func(t *servicetest.Turn) {
			retry.Sleep(t.Context, 3*time.Second)
			t.Socket.Close(servicetest.Unauthorized, "")
		},
		"binary message": func(t *servicetest.Turn) { t.Socket.Write(t.Context, websocket.MessageBinary, []byte("{}")) },
		"the connection broke when it was 30s old": func(t *servicetest.Turn) {
			retry.Sleep(t.Context, 30*time.Second)
			t.Socket.CloseNow()
		},
		"code 1012 and the reason .*later.* when it was 0s old": func(t *servicetest.Turn) { t.Socket.Close(websocket.StatusServiceRestart, "later") },
	}
	for want, fault := range faults {
		agent := func(t *servicetest.Turn) {
			if t.Text() == "bad" && t.Attempt == 1 {
				fault(t)
				return
			}
			retry.Sleep(t.Context, 5*time.Second)
			echoes(t)
		}

		t.Run(want, func(t *testing.T) {
			atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
				d.write("good")
				d.write("bad")
				d.expectEcho("good", 1)
				d.expectEcho("bad", 2)

				d.explain("bad", `"error":"the service .*`+want)
				if d.paid.Load() > 1 || d.node.logs.Count(serviceToken) > 0 {
					t.Errorf("%d calls of a flood were made, or the log has the token", d.paid.Load())
				}
			}, "concurrency:", "when_broken: again\n    concurrency:")
		})
	}
}

func TestWhatIsTooLongFailsItsMailOnce(t *testing.T) {
	for want, agent := range map[string]func(*servicetest.Turn){
		"more than 1048576 bytes": func(t *servicetest.Turn) { t.Done(strings.Repeat("x", 2*runner.MaxLine)) },
		"the SDK says so":         func(t *servicetest.Turn) { t.Write(`"type":"failed","why":"the SDK says so","too_long":true`) },
		"more than 64 MiB": func(t *servicetest.Turn) {
			for n := 0; n < 2000 && t.Write(`"type":"reset","x":"`+strings.Repeat("x", 50_000)+`"`); {
				n++
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
				d.write("m")
				d.Advance(10 * time.Second)

				c, _, _ := d.Op.Completed(t.Context(), "support", "m")
				if c.Outcome != events.OutcomeFailed || !strings.Contains(c.Why, want) || d.service.Turns.Load() != 1 {
					t.Errorf("%q after %d turns: %s", c.Outcome, d.service.Turns.Load(), c.Why)
				}
			}, "concurrency:", "when_broken: again\n    concurrency:")
		})
	}
}

func TestABrokenConnectionIsACrash(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		if t.Attempt == 1 {
			t.Write(refundCall)
			t.Write(refundCall) // has not begun when the connection breaks
			retry.Sleep(t.Context, time.Second)
			t.Socket.CloseNow()
		} else if strings.Contains(t.Call("shop__refund", "{}"), "paid") {
			echoes(t)
		}
	}

	for choice, want := range map[string]events.TurnOutcome{"again": events.OutcomeDone, "settle": events.OutcomeFailed} {
		t.Run(choice, func(t *testing.T) {
			atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
				d.write("m")
				if c := d.completion("m"); c.Outcome != want || d.paid.Load() != 1 {
					t.Errorf("%s after %d refunds: %s", c.Outcome, d.paid.Load(), c.Why)
				}

				d.Advance(time.Second)
				explained := d.graphql(`{explainTurn(handle: "support", eventId: "m") {turns {attempts {calls {outcome}}}}}`, ``)[0]
				if strings.Count(explained, "made") != 1 {
					t.Errorf("one refund is explained as %s", explained)
				}
			}, "concurrency:", "when_broken: "+choice+"\n    concurrency:")
		})
	}
}

// The agent has never heard of jobs, and fails at any error.
func TestAPersonDecidesAboutACallThatMayHaveBeenMade(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		if strings.Contains(t.Call("shop__refund", "{}"), `"ok":true`) {
			t.Done("refunded")
		} else {
			t.Write(`"type":"failed","why":"no refund"`)
		}
	}

	for decision, want := range map[string]struct {
		paid    int64
		outcome events.TurnOutcome
	}{"approveJob": {2, events.OutcomeDone}, "denyJob": {1, events.OutcomeDone}} {
		t.Run(decision, func(t *testing.T) {
			atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
				d.write("m")
				d.Until(func() bool { return d.paid.Load() == 1 })
				d.node.twin.Kill()
				d.start("b")

				next := d.completion("m").Next
				d.graphql(`{jobs(states: [WAITING]) {edges {node {marks {kind text}}}}}`, `SAME_CALL_MADE.*the same call at .* unknown.*Deny it only if an earlier call has done the same`)
				d.decide(decision + `(id: %q, reason: "I have looked")`)
				if c := d.completion(next); c.Outcome != want.outcome || c.Attempts != 1 || d.paid.Load() != want.paid {
					t.Errorf("%s after %d attempts and %d refunds: %s", c.Outcome, c.Attempts, d.paid.Load(), c.Why)
				}
			})
		})
	}
}

func TestAServiceDoesNotRefundInOtherWords(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		if t.Resume != nil {
			t.Done("resumed")
			return
		}
		if t.Attempt == 1 {
			t.Call("shop__refund", `{"why":"broken"}`)
			t.Socket.CloseNow()
			return
		}

		listed := t.Call("list_tools", "{}")
		t.Call("confirm_call", `{"tool":"shop__refund"}`)
		t.Call("confirm_call", `{"tool":"shop__refund","args":"{"}`)
		t.Call("confirm_call", `{"tool":"shop__refund","args":{"why":"another order"}}`) // only these two are made
		t.Call("confirm_call", `{"tool":"shop__refund","args":"{\"why\":\"a third\"}"}`)
		for range 3 {
			t.Call("shop__refund", `{"why":"it arrived broken"}`)
		}
		t.Done(fmt.Sprint("offered: ", strings.Contains(listed, "confirm_call")))
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		d.write("m")
		d.completion("m")
		d.graphql(`{jobs(states: [WAITING]) {edges {node {argumentsText marks {text} background {reason}}}}}`,
			`it arrived broken.*it may repeat this work's call at [^;]* made: [^;]*broken[^;]*offered: false`)
		if d.paid.Load() != 3 {
			t.Errorf("%d refunds", d.paid.Load())
		}
	}, "concurrency:", "when_broken: again\n    concurrency:")
}

func TestTheModelOfAServiceJoinsAnOpenApproval(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		t.Call("list_tools", "{}")
		t.Call("shop__waive", "{}")
		echoes(t)
	}

	atServiceDesk(t, agent, func(_ *testing.T, d *serviceDesk) {
		for _, id := range []string{"asks", "asks-again"} {
			d.api("POST /seats/support/mail?conversation=c", `{}`, "202", "Idempotency-Key", id)
			d.completion(id)
		}
		d.graphql(`{jobs(states: [WAITING]) {edges {node {id}}}}`, `"edges":\[[^,]+\]`)
	})
}

func TestCustomersHearOfAnOutageWhileATurnHangs(t *testing.T) {
	atServiceDesk(t, func(*servicetest.Turn) {}, func(t *testing.T, d *serviceDesk) {
		d.write("hangs")
		d.Advance(time.Second)
		d.service.Status.Store(http.StatusBadGateway)
		d.chat(d.newVisitor(), "hello")
		d.Advance(70 * time.Second)

		told := slices.ContainsFunc(d.History(events.StreamWork), func(r events.Recorded) bool {
			post, is := r.Event.(events.ReplyPosted)
			return is && post.Kind == "delayed"
		})
		if !told {
			t.Error("the visitor got no notice")
		}
	}, "timeout: 1m", "timeout: 2m", "concurrency:", "web: {}\n    budget: {turns: {day: 100}}\n    concurrency:")
}

// The service acts outside, and the budget has one turn for each mail, so an attempt that counted would lose a mail.
func TestMailWaitsOutAnOutage(t *testing.T) {
	for status, want := range map[int64]string{
		http.StatusBadGateway: "502 Bad Gateway", http.StatusTemporaryRedirect: "307", servicetest.Unauthorized: "the token is refused",
	} {
		lanes := fmt.Sprint("budget: {turns: {day: 3}}\n    concurrency: ", 1+status%2*10)
		t.Run(want, func(t *testing.T) {
			atServiceDesk(t, echoes, func(_ *testing.T, d *serviceDesk) {
				mail := []string{"a", "b", "c"}
				d.service.Status.Store(status)
				for _, id := range mail {
					d.write(id)
				}

				d.Advance(time.Minute)
				d.graphql(`{alarms {kind handle text}}`, `"service".*"support".*connections to its service fail: `+want)
				d.explain("a", `"attempts":\[{[^{]*cannot be reached[^{]*}\]}\],"gaps":\[\]`)

				d.service.Status.Store(0)
				for _, id := range mail {
					d.expectEcho(id, 1)
				}
				d.Advance(time.Minute)
				d.graphql(`{alarms {id}}`, `\[{"id":"duty/fleet/archive/idle"}\]`) // the rig has no store
			}, "concurrency: 20", lanes, "timeout:", "acts_outside: true, timeout:")
		})
	}
}

func TestTheLastErrorFollowsTheCauseOfAnOutage(t *testing.T) {
	for _, lanes := range []string{"concurrency: 1", "concurrency: 20"} {
		t.Run(lanes, func(t *testing.T) {
			atServiceDesk(t, echoes, func(t *testing.T, d *serviceDesk) {
				mail := []string{"a", "b", "c"}
				d.service.Status.Store(http.StatusBadGateway)
				for _, id := range mail {
					d.write(id)
				}

				for _, status := range []int64{http.StatusBadGateway, http.StatusForbidden, http.StatusServiceUnavailable} {
					d.service.Status.Store(status)
					d.Advance(10 * time.Second)
					d.graphql(`{seat(handle: "support") {lastError {state attempt why}}}`, fmt.Sprint(`"WAITING","attempt":1,.*handshake with `, status))
				}

				d.service.Breaks.Store(true)
				d.Advance(10 * time.Second)
				d.graphql(`{seat(handle: "support") {lastError {why}}}`, "connection reset")

				written := len(d.History(events.StreamCursor))
				d.Advance(time.Minute)
				if more := len(d.History(events.StreamCursor)) - written; more > 3 {
					t.Errorf("%d events were written while the cause stayed the same", more)
				}

				d.service.Breaks.Store(false)
				d.service.Status.Store(0)
				for _, id := range mail {
					d.expectEcho(id, 1)
				}
			}, "concurrency: 20", lanes)
		})
	}
}

func TestConnectionsAreReusedForABoundedTime(t *testing.T) {
	atServiceDesk(t, echoes, func(t *testing.T, d *serviceDesk) {
		d.say("a", "b")
		d.Advance(4 * time.Minute)
		d.say("c")
		d.expectConnections(1, 1)
		d.Advance(time.Minute)
		d.expectConnections(1, 0)

		d.say("d")
		d.setToken("another-token")
		d.Advance(11 * time.Second)
		d.say("e")
		d.expectConnections(3, 1)
		if got := d.service.Token.Load(); got != "Bearer another-token" {
			t.Errorf("the service got %q", got)
		}

		d.graphql(`mutation {releaseSeat(handle: "support", reason: "test") {... on Refused {message}}}`, `:{}`)
		d.expectConnections(3, 0)
	})
}

func TestWithoutKeepAliveEachTurnConnects(t *testing.T) {
	atServiceDesk(t, echoes, func(_ *testing.T, d *serviceDesk) {
		d.say("a", "b")
		d.expectConnections(2, 0)
	}, ", keep_alive: 5m", "")
}

func TestALateLineReachesNoOtherCustomer(t *testing.T) {
	const unnamed = `{"type":"done","reply":"first"}`
	for name, c := range map[string]struct {
		last, late func(*servicetest.Turn)
		attempts   int
	}{
		"never a run":   {func(t *servicetest.Turn) { t.Send(unnamed) }, func(t *servicetest.Turn) { t.Send(unnamed) }, 1},
		"without a run": {echoes, func(t *servicetest.Turn) { t.Send(unnamed) }, 2},
		"with its run":  {echoes, echoes, 2},
	} {
		agent := func(t *servicetest.Turn) {
			if t.Text() == "first" {
				c.last(t)
				retry.Sleep(t.Context, 2*time.Second)
				c.late(t)
			} else if retry.Sleep(t.Context, 5*time.Second) {
				echoes(t)
			}
		}

		t.Run(name, func(t *testing.T) {
			atServiceDesk(t, agent, func(_ *testing.T, d *serviceDesk) {
				d.say("first")
				d.write("second")
				d.expectEcho("second", c.attempts)
			})
		})
	}
}

func TestAServiceLosesItsTurn(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		retry.Sleep(t.Context, 3*t.TTL)
		t.Call("shop__refund", "{}")
	}

	for name, end := range map[string]func(*serviceDesk){
		"with the lease": func(d *serviceDesk) { d.node.twin.Conn.Faults.DropWrite(events.StreamFleet, ">", 1000) },
		"to an erasure": func(d *serviceDesk) {
			d.graphql(`mutation {erase(conversation: "m", reason: "asked") {done}}`, `done`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
				d.write("m")
				d.Advance(d.TTL + time.Second)
				if signs := d.service.Signs.Load(); signs != 5 {
					t.Errorf("%d signs of life in one TTL, want 5", signs)
				}

				end(d)
				d.Advance(d.TTL)
				d.expectConnections(1, 0)
				if got := d.service.Goodbye.Load(); got != "fenced" || d.paid.Load() != 0 {
					t.Errorf("the last line was %v, and %d refunds were made", got, d.paid.Load())
				}
			})
		})
	}
}

func TestAServiceFetchesTheFilesOfItsTurn(t *testing.T) {
	large := strings.Repeat("0123456789", 110_000)
	fetch := func(t *servicetest.Turn, name string) (file string) {
		for {
			var result struct {
				Error string
				Value struct {
					Data []byte
					More bool
				}
			}
			json.Unmarshal([]byte(t.Call("fetch_attachment", fmt.Sprintf(`{"fetch":%q,"offset":%d}`, name, len(file)))), &result)
			file += string(result.Value.Data) + result.Error
			if !result.Value.More {
				return file
			}
		}
	}
	agent := func(t *servicetest.Turn) {
		t.Done(fmt.Sprintln(strings.Count(t.Line, `"fetch":`), fetch(t, "1") == large, fetch(t, "2")))
	}

	atServiceDesk(t, agent, func(_ *testing.T, d *serviceDesk) {
		d.upload("a", "wait=1m", `200 .*"2 true small`, "large.txt", large, "small.txt", "small")
		d.upload("b", "wait=1m", `200 .*"1 false .*no such attachment`, "other.txt", "other")
	})
}

func TestASuspendedServiceHasTimeToSendItsState(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		if t.Resume != nil {
			t.Done(string(t.Resume))
			return
		}

		if strings.Contains(t.Call("shop__waive", "{}"), `"suspended":true`) {
			retry.Sleep(t.Context, 2*t.TTL)
			t.Done("its checkpoint")
		}
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		d.write("m")
		next := d.completion("m").Next
		d.decide(`approveJob(id: %q, reason: "fine")`)
		if resume := d.completion(next).Reply; !strings.Contains(string(resume), "its checkpoint") {
			t.Errorf("the work resumed from %s", resume)
		}
	})
}

func TestVersionsAreOnRecord(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		switch {
		case t.Resume != nil:
			t.Write(`"type":"reset","about":{"version":"v2"}`)
			t.Call("shop__refund", "{}")
		case t.Text() == "waive":
			t.Write(`"type":"text","text":"","about":{"version":"v1","instructions":"Be kind."}`)
			t.Call("shop__waive", "{}")
		}
		echoes(t)
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		d.write("waive")
		next := d.completion("waive").Next
		d.decide(`approveJob(id: %q, reason: "fine")`)
		d.completion(next)

		d.explain("waive", `"v1".*"v2".*"gaps":\[\]`)
		d.graphql(`{turnRecord(handle: "support", eventId: "waive") {version steps {kind text}}}`, `"v1".*"instructions","text":"Be kind."`)
		d.say("silent")
		d.explain("silent", `"version":null.*"gaps":\["no version`)

		var attested []string
		for _, r := range d.History(events.StreamFleet) {
			if e, is := r.Event.(events.CallAttested); is {
				attested = append(attested, e.Tool, e.Version)
			}
		}
		if got := strings.Join(attested, " "); got != "shop__waive v1 shop__refund v2" {
			t.Errorf("attested: %s", got)
		}
	})
}
