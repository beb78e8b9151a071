package e2e_test

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	shopFile      = "../../examples/shop/company.yaml"
	shopComplaint = "Order A-17 arrived broken."
)

// TestInteropShop runs examples/shop on three nodes, with a stand-in for the coder and an earlier report. One node
// is killed during a job, another while an approval waits, and then the fleet is restored from a backup. Every
// effect happens once.
func TestInteropShop(t *testing.T) {
	needsAgents(t)
	t.Parallel()
	s := &shopRun{shopWorld: newShopWorld(t)}
	s.dir, _ = exampleFleet(t)
	s.start(0, 1, 2)
	// The scripts are inlined, because a confined program cannot see a test's temporary files.
	programs := fmt.Sprintf("sh, -c, %q, on-branch.sh, sh, -c, %q, claude", read(t, "../../examples/coding/on-branch.sh"), shopCoder)
	down := natstest.FreePorts(t, 1)[0] // the mail server, without which the rest must work
	company := strings.NewReplacer("https://shop.example", s.url, "on-branch.sh, claude", programs,
		"github.com,", strings.Replace(s.url, "http://127.0.0.1", "localhost", 1)+",", // the git server, in the coder's network
		"imap.shop.example", down, "smtp.shop.example", down,
		`cron: "0 8 * * *"`, onceIn(20*time.Second)).Replace(read(t, shopFile))
	s.nodes[0].must(nil, "company", "apply", fileOf(t, "company.yaml", company), "--reason", "we open")
	s.settle()

	branch, killed := s.codeThroughCrash()
	thread := s.refundThroughCrash(killed)
	s.until("the report is posted", func() bool { return len(s.posts("C0TEAM", "")) > 0 })
	s.checkEffects(branch, thread, "clone", "refund A-17")

	s.writeToSupport("")
	open := s.awaitJob("support", "waiting")
	s.backUpAndRestore()
	if got := s.awaitJob("support", "waiting"); got.ID != open.ID || !bytes.Equal(got.Arguments, open.Arguments) {
		t.Fatalf("restored %s, want %s", got.raw, open.raw)
	}
	s.retry("job", "approve", open.ID)
	if reply := s.writeToSupport("&wait=2m&follow=true"); !strings.Contains(reply, "Refund of B-22: made.") {
		t.Errorf("the website got %s", reply)
	}
	s.checkEffects(branch, thread, "clone", "refund A-17", "refund B-22")
}

// onceIn returns a schedule that is due after about d, and then not for an hour. Cron would wait for a full minute.
func onceIn(d time.Duration) string {
	for due := time.Now().Add(d).Unix(); ; due++ {
		for period := int64(3600); period < 86400; period++ {
			if due%period == 0 {
				return fmt.Sprintf("every: %ds", period)
			}
		}
	}
}

type shopRun struct {
	*shopWorld
	dir   string
	nodes [3]*running
	asked int // the node that answers queries
}

func shopNode(i int) string { return fmt.Sprint("node-", i+1) }

func (s *shopRun) start(nodes ...int) {
	for _, i := range nodes {
		s.nodes[i] = launchIn(s.t, s.dir, quickly[:1],
			"run", "--config", shopNode(i)+".yaml", "--secrets-dir", s.secrets, "--hooks-listen", "127.0.0.1:0",
			"--slack-url", s.url+"/slack/", "--chat-url", s.url+"/chat", "--chat-model", "scripted")
	}
	for _, i := range nodes {
		p := s.nodes[i]
		p.awaitAPI(fleetLimit)
		s.until(shopNode(i)+" is ready", p.ready)
	}
}

func (s *shopRun) kill(i int) {
	s.nodes[i].Kill()
	s.asked = (i + 1) % len(s.nodes)
}

func (s *shopRun) until(what string, ok func() bool) {
	s.t.Helper()
	s.t.Logf("%s after %v", what, fleettest.Eventually(s.t, fleetLimit, what, ok).Round(time.Millisecond))
}

// query reports whether a command succeeded, which it may not while the servers elect leaders.
func (s *shopRun) query(v any, args ...string) bool {
	out, _, code := s.nodes[s.asked].tenure(append(args, "-o", "json")...)
	return code == 0 && json.Unmarshal([]byte(out), v) == nil
}

// holder returns the node that holds a seat, or -1.
func (s *shopRun) holder(seat string) int {
	for i := range s.nodes {
		var health struct{ Seats []string }
		_, body, _ := fleettest.Client(s.t, s.nodes[i].url).Get(s.t.Context(), "/health")
		if json.Unmarshal(body, &health) == nil && slices.Contains(health.Seats, seat) {
			return i
		}
	}
	return -1
}

// settle waits until the seats have stopped moving.
func (s *shopRun) settle() {
	s.until("each node holds one seat", func() bool {
		holders := []int{s.holder("support"), s.holder("dev"), s.holder("reporter")}
		slices.Sort(holders)
		return slices.Equal(holders, []int{0, 1, 2})
	})
}

// retry repeats a command until it succeeds.
func (s *shopRun) retry(args ...string) {
	s.until(strings.Join(args, " "), func() bool { _, _, code := s.nodes[s.asked].tenure(args...); return code == 0 })
}

func (s *shopRun) awaitJob(seat, state string) apiJob {
	var list struct{ Jobs []apiJob }
	s.until("one job of "+seat+" is "+state, func() bool {
		return s.query(&list, "job", "ls", "--seat", seat, "--state", state) && len(list.Jobs) == 1
	})
	return list.Jobs[0]
}

// post sends a request until it is accepted, as senders do, and returns the response.
func (s *shopRun) post(address, body string, header http.Header) string {
	var text []byte
	s.until("POST "+address+" is accepted", func() bool {
		r, _ := http.NewRequest(http.MethodPost, address, strings.NewReader(body))
		r.Header, r.Close = header, true
		response, err := new(http.Transport).RoundTrip(r)
		if err != nil {
			s.t.Fatal(err)
		}
		defer response.Body.Close()
		if text, _ = io.ReadAll(response.Body); response.StatusCode >= 300 && response.StatusCode != http.StatusServiceUnavailable {
			s.t.Fatalf("POST %s: %s: %s", address, response.Status, text)
		}
		return response.StatusCode < 300
	})
	return string(text)
}

// deliver sends the same event to every node.
func (s *shopRun) deliver(path, body string, header http.Header) {
	for _, p := range s.nodes {
		s.post("http://"+p.hooksAddr()+path, body, header)
	}
}

func (s *shopRun) openIssue(number int, author string) {
	body := fmt.Sprintf(`{"action":"opened","repository":{"full_name":"shop/site"},"issue":{"number":%d,"title":"Fix the cart","author_association":%q}}`, number, author)
	mac := hmac.New(sha256.New, []byte(triggerSecret))
	io.WriteString(mac, body)
	s.deliver("/hooks/issues", body, http.Header{
		"X-Github-Event": {"issues"}, "X-Github-Delivery": {fmt.Sprint(number)}, "X-Hub-Signature-256": {fmt.Sprintf("sha256=%x", mac.Sum(nil))},
	})
}

func (s *shopRun) writeToSupport(parameters string) string {
	api := s.nodes[2].url
	return s.post(api+"/seats/support/mail?conversation=customer-42"+parameters, `{"text":"Order B-22 arrived broken."}`,
		http.Header{"Authorization": {"Bearer " + fleettest.Client(s.t, api).Token}, "Idempotency-Key": {"message-1"}})
}

// codeThroughCrash kills the node on which the coder runs.
func (s *shopRun) codeThroughCrash() (branch string, killed int) {
	s.openIssue(1, "NONE") // a stranger's is ignored
	s.openIssue(2, "MEMBER")
	job := s.awaitJob("dev", "running")
	s.until("the coder works", func() bool {
		log, _, _ := s.nodes[0].tenure("job", "logs", job.ID)
		if s.query(&job, "job", "show", job.ID) && job.Outcome != nil {
			s.t.Fatalf("the job ended early: %s\n%s", job.raw, log)
		}
		return strings.Contains(log, "coding")
	})
	killed = slices.Index([]string{shopNode(0), shopNode(1), shopNode(2)}, *job.Node)
	s.kill(killed)
	s.start(killed)
	s.openGate()
	branch = job.ID + "/1"
	if job = s.awaitJob("dev", "ended"); !strings.Contains(string(job.raw), "See "+branch) {
		s.t.Fatalf("the job ended as %s", job.raw)
	}
	return branch, killed
}

// refundThroughCrash kills the node that holds support, and keeps it down until another has the seat.
func (s *shopRun) refundThroughCrash(spared int) (thread string) {
	m := slacktest.Message{User: "U0CUSTOMER", Text: shopComplaint}
	s.callSlack("chat.postMessage", url.Values{"channel": {"C0SUPPORT"}, "text": {m.Text}}, &m)
	event := slacktest.Event("app_mention", "C0SUPPORT", m)
	s.deliver("/slack/support", event, slacktest.Sign(triggerSecret, event, time.Now()))
	s.awaitJob("support", "waiting")
	s.until("the notice is posted", func() bool { return len(s.posts("C0SUPPORT", m.TS)) > 1 })

	s.settle()
	if s.holder("support") == spared { // the first crash has moved the seat there
		s.retry("node", "drain", shopNode(spared), "--reason", "another node is to crash")
	}
	var victim int
	s.until("support is held", func() bool { victim = s.holder("support"); return victim >= 0 && victim != spared })
	s.kill(victim)
	s.until("a survivor holds support", func() bool { return s.holder("support") >= 0 })
	s.start(victim)
	s.retry("node", "uncordon", shopNode(spared), "--reason", "the crash is over")
	s.settle()
	if s.effects.Count("refund") > 0 {
		s.t.Fatal("the refund was made before its approval")
	}
	s.approveInBrowser(s.nodes[victim], "A-17")
	s.until("the reply is posted", func() bool { return len(s.posts("C0SUPPORT", m.TS)) > 2 })
	return m.TS
}

func (s *shopRun) approveInBrowser(p *running, shown string) {
	chromium, err := exec.LookPath(cmp.Or(os.Getenv("CHROMIUM"), "chromium"))
	if err != nil {
		s.t.Fatalf("%v; install Chromium, or name it in CHROMIUM", err)
	}
	cmd := exec.CommandContext(s.t.Context(), "node", "testdata/approve.cjs", strings.TrimSpace(p.must(nil, "open")), shown)
	cmd.Env = append(os.Environ(), "CHROMIUM="+chromium, "NODE_PATH="+filepath.Join(needsAgents(s.t), "node_modules"))
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("approve in the console: %v\n%s", err, out)
	}
}

// backUpAndRestore loses all three disks after a backup.
func (s *shopRun) backUpAndRestore() {
	file := filepath.Join(s.t.TempDir(), "shop.backup")
	s.nodes[0].must(nil, "backup", "create", "--file", file)
	for i := range s.nodes {
		s.kill(i)
	}
	if err := os.Rename(filepath.Join(s.dir, "data"), filepath.Join(s.dir, "lost")); err != nil {
		s.t.Fatal(err)
	}
	for i, args := range [][]string{{"--file", file, "--reason", "all disks are lost"}, {"--join"}, {"--join"}} {
		s.nodes[i] = launchIn(s.t, s.dir, nil, append([]string{"backup", "restore", "--config", shopNode(i) + ".yaml"}, args...)...)
	}
	for _, p := range s.nodes {
		if err := p.Err(); err != nil {
			s.t.Fatal(err)
		}
	}
	s.start(0, 1, 2)
}

// checkEffects waits until nothing is left that could cause an effect, and compares them all.
func (s *shopRun) checkEffects(branch, thread string, want ...string) {
	p := s.nodes[0]
	for _, list := range []string{"job ls", "inbox ls support", "inbox ls dev", "inbox ls reporter"} {
		s.until(list+" is empty", func() bool {
			out, _, code := p.tenure(strings.Fields(list + " -o jsonl")...)
			return code == 0 && out == ""
		})
	}
	var list struct {
		Tasks []struct{ Title, State, Owner string }
	}
	p.must(&list, "task", "ls", "-o", "json")
	effects, _ := s.effects.From(0)
	for _, c := range [][2][]string{
		{effects, want},
		{s.posts("C0SUPPORT", thread), {shopComplaint, "I am waiting for a person before I can continue.", "Refund of A-17: made."}},
		{s.posts("C0TEAM", ""), {"Good morning."}},
		{{s.git("branch"), s.git("show", branch+":brief.txt")}, {branch, "Fix the cart"}},
		{{fmt.Sprint(list.Tasks)}, {"[{Fix the cart done dev}]"}},
	} {
		if !slices.Equal(c[0], c[1]) {
			s.t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
	if usage := p.must(nil, "usage", "--window", "month"); !strings.Contains(usage, " of 300") || p.usage("support").USD == 0 {
		s.t.Errorf("the work does not count against the cap:\n%s", usage)
	}
	p.must(nil, "audit")
}
