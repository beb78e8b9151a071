package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// fromNPM runs a module beside the npm packages until the test ends, and decodes the first value that it prints.
func fromNPM(t *testing.T, into any, module string, args ...string) {
	t.Helper()
	node := exec.CommandContext(t.Context(), "node", append([]string{"--input-type=module", "-e", module}, args...)...)
	if node.Dir, node.Stderr = os.Getenv("TENURE_AGENTS"), os.Stderr; node.Dir == "" {
		t.Skip("run make interop ONLY=howto")
	}
	out, _ := node.StdoutPipe()
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.Wait() })
	if err := json.NewDecoder(out).Decode(into); err != nil {
		t.Fatal(err)
	}
}

// TestInteropWebhooks delivers each of GitHub's examples in both encodings, signed by Octokit, to three nodes. The
// first is killed after a 202 for mail that the others never get.
func TestInteropWebhooks(t *testing.T) {
	t.Parallel()
	var deliveries []struct {
		Hook, Body string
		Header     http.Header
	}
	fromNPM(t, &deliveries, `
		import {createRequire} from "node:module";
		import {sign} from "@octokit/webhooks-methods";
		import {Webhook} from "standardwebhooks";
		const secret = process.argv[1], now = new Date(), body = '{"type":"invoice.paid","note":"für 5 €"}';
		const all = [{hook: "standard", body, header: {"webhook-id": ["s"], "webhook-timestamp": [String(Math.floor(now / 1000))],
			"webhook-signature": [new Webhook(secret).sign("s", now, body)]}}];
		for (const {name, examples} of createRequire(process.cwd() + "/")("@octokit/webhooks-examples").filter(e => e.name != "ping"))
			for (const payload of examples.map(e => JSON.stringify(e)))
				for (const [type, body] of [["json", payload], ["x-www-form-urlencoded", String(new URLSearchParams({payload}))]])
					all.push({hook: "github", body, header: {"Content-Type": ["application/" + type], "X-GitHub-Event": [name],
						"X-GitHub-Delivery": [String(all.length)], "X-Hub-Signature-256": [await sign(secret, body)]}});
		console.log(JSON.stringify(all))`, triggerSecret)
	broker, file := externalBroker(t), fileOf(t, "company.yaml", triggerCompany+"    placement: {node: c}\n")
	var nodes []*running
	for _, id := range []string{"a", "b", "c"} {
		nodes = append(nodes, startFleetNode(t, id, broker, file, hookFlags(t)...))
	}
	holder := nodes[2]
	for i, d := range deliveries {
		changed := []byte(d.Body)
		changed[i*31%len(changed)] ^= 1
		holder.expectHook(401, "POST /hooks/"+d.Hook, string(changed), d.Header)
		for _, n := range nodes {
			if n.expectHook(202, "POST /hooks/"+d.Hook, d.Body, d.Header); i == len(deliveries)/2 {
				n.Kill()
				nodes = nodes[1:]
				break
			}
		}
	}
	holder.must(nil, "send", "support", "--wait=5m", "--id", "last")
	holder.await(startLimit, "msg=turn_completed .*event=last")
	if got := holder.Log.Count("msg=turn_started .*event=hook:"); got != len(deliveries) || got < 400 {
		t.Errorf("%d turns for %d deliveries", got, len(deliveries))
	}
}

func TestInteropBoltAcceptsOurSignatures(t *testing.T) {
	body := slacktest.Event("app_mention", "C1", slacktest.Message{Text: "für 5 €"})
	h := slacktest.Sign("s", body, time.Now())
	var valid [2]bool
	fromNPM(t, &valid, `
		import {isValidSlackRequest} from "@slack/bolt";
		const [, body, signature, at] = process.argv, headers = {"x-slack-signature": signature, "x-slack-request-timestamp": Number(at)};
		console.log(JSON.stringify(["s", "other"].map(signingSecret => isValidSlackRequest({signingSecret, body, headers}))))`,
		body, h.Get("X-Slack-Signature"), h.Get("X-Slack-Request-Timestamp"))
	if valid != [2]bool{true, false} {
		t.Errorf("valid with the right and a wrong secret: %v", valid)
	}
}

// TestInteropSlackEmulator kills a node while five replies are each at another step of posting.
func TestInteropSlackEmulator(t *testing.T) {
	t.Parallel()
	var emulator url.URL
	fromNPM(t, &emulator, `
		import {createEmulator} from "emulate";
		const slack = {users: [{name: "bot"}, {name: "ada"}], tokens: [{token: process.argv[1], user: "bot"}, {token: "U1", user: "ada"}]};
		const {url} = await createEmulator({service: "slack", hostname: "127.0.0.1", port: 0, seed: {slack}});
		console.log(JSON.stringify({scheme: "http", host: "127.0.0.1:" + new URL(url).port}))`, triggerSecret)
	toEmulator := httputil.NewSingleHostReverseProxy(&emulator)
	toEmulator.Transport = &http.Transport{DisableKeepAlives: true}
	slack := slacktest.NewProxy(toEmulator)
	server := httptest.NewServer(slack)
	t.Cleanup(server.Close)
	agent := fileOf(t, "agent.sh", `echo '{"type":"done","reply":"'$(head -n 1 | grep -o '"own":false' | wc -l)' seen"}'`)
	file := fileOf(t, "company.yaml", `{company: {name: Acme}, roles: [{handle: support, runner: {exec: [sh, `+agent+`]}, slack: {token: hook, signing_secret: hook, allow: [U1]}}]}`)
	args := append([]string{"run", "--api-listen", "127.0.0.1:0", "--data-dir", t.TempDir(), "--company", file, "--slack-url", server.URL + "/api"}, hookFlags(t)...)
	first := startNode(t, args...)

	threads := map[string]string{}
	for i, fault := range []slacktest.Fault{
		func(w http.ResponseWriter, _ *http.Request, pass func() []byte) { w.Write(pass()) },
		slacktest.RateLimit(60), slacktest.LoseResponse, slacktest.Hang,
		func(_ http.ResponseWriter, r *http.Request, pass func() []byte) { pass(); <-r.Context().Done() },
	} {
		var created struct{ Channel struct{ ID string } }
		json.Unmarshal(slack.Call(t.Context(), "conversations.create", url.Values{"token": {"U1"}, "name": {fmt.Sprint("c", i)}}), &created)
		channel, reached := created.Channel.ID, make(chan struct{}, 1)
		slack.Inject("chat.postMessage", channel, func(w http.ResponseWriter, r *http.Request, pass func() []byte) {
			reached <- struct{}{}
			fault(w, r, pass)
		})
		m := slack.Say(t.Context(), "U1", channel, "", "hello")
		threads[channel] = m.TS
		for range 9 {
			m = slack.Say(t.Context(), "U1", channel, threads[channel], "more")
		}
		for _, kind := range []string{"app_mention", "message", "app_mention"} {
			body := slacktest.Event(kind, channel, m)
			first.expectHook(200, "POST /slack/support", body, slacktest.Sign(triggerSecret, body, time.Now()))
		}
		fleettest.Eventually(t, 10*time.Second, "the node posts", func() bool { return len(reached) > 0 })
	}
	first.Kill()
	second := startNode(t, args...)
	second.awaitReady()
	fleettest.Eventually(t, 20*time.Second, "the inbox is empty", func() bool {
		return !strings.Contains(second.must(nil, "inbox", "ls", "support", "-o", "jsonl"), "slack:")
	})
	for channel, ts := range threads {
		if posts := slack.Posts(t.Context(), "U1", channel, ts); len(posts) != 1 || string(posts[0].Blocks) != `[{"type":"markdown","text":"10 seen"}]` {
			t.Errorf("%s has %s", channel, posts)
		}
	}
	if turns := first.Log.Count("msg=turn_started") + second.Log.Count("msg=turn_started"); turns != len(threads) {
		t.Errorf("%d turns for %d messages", turns, len(threads))
	}
	second.must(nil, "integration", "run", "slack")
	second.must(nil, "audit")
}
