package upgrade_test

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// customerRoles, with those of the front, use what level 3 stores.
const customerRoles = `  - {handle: ada, kind: human, email: ada@shop.example}
  - {handle: clerk, runner: $order, servers: [shop], approve: [shop__order], supervisor: ada}
  - {handle: reader, runner: $read}
  - {handle: coder, runner: {agent: codex, prompt: Help., session: conversation}, memory: {scope: conversation}}
  - {handle: keeper, runner: $keep, memory: {scope: sender}}
`

var (
	decideLink = regexp.MustCompile(`/decide/\w+`)
	erasureID  = regexp.MustCompile(`"id": "([^"]+)"`)
)

// customers is one node with a front. Each customer is stored by one build, and finished by the next.
type customers struct {
	*node
	front    *front
	emailed  []string
	visitors map[string]*visitor // these three by customer
	links    map[string]string
	erasures map[string]string
}

func newCustomers(t *testing.T) *customers {
	f, roles := newFront(t)
	f.site = newSite(t, "servers: {shop: $shop}\nroles:\n"+roles+customerRoles)
	f.write("company.yaml", strings.Replace(strings.Join(f.lines("company.yaml"), "\n"), "Acme", `Acme, url: "https://shop.example", notices_from: post`, 1))
	f.storePassword()
	f.installCodex()
	n := f.node("n", "--secrets-dir", "secrets").withHooks()
	f.nodes = []*node{n}
	return &customers{node: n, front: f, visitors: map[string]*visitor{}, links: map[string]string{}, erasures: map[string]string{}}
}

// erase has a sender write to the seat keeper, erases that sender, and returns the erasure's id.
func (n *node) erase(sender, mail string) string {
	n.t.Helper()
	n.do("send keeper --id " + mail + " --from " + sender + " --wait")
	id := erasureID.FindStringSubmatch(n.do("erase --sender " + sender + " --reason request-" + mail + " --yes -o json"))
	if id == nil {
		n.t.Fatal("the receipt of the erasure has no id")
	}
	return id[1]
}

// store leaves, under a name, a session with the record of its turn, a chat, an answered e-mail, an erasure, waiting
// mail with an attachment, and an approval whose notice was sent.
func (c *customers) store(name string) {
	c.do("send coder --id "+name+" --conversation "+name+` --data '{"text":"asked-`+name+`"}' --wait`, "new sw")

	c.visitors[name] = c.front.newVisitor()
	c.front.say(c.visitors[name], name)
	c.front.wantChatAnsweredOnce(c.visitors[name])
	c.front.awaitMailbox()
	c.email(name)

	c.erasures[name] = c.erase("chat:erased-"+name, name)

	c.do("seat pause reader --reason r")
	c.await("seat show reader -o json", `"paused": true`)
	c.do("send keeper --id barrier-" + name + " --from chat:kept --wait") // by now the inbox has heard of the pause, too
	c.write("blob", attachmentOf(name))
	c.do("send reader --id " + name + " --attach blob")

	c.openJob("clerk", name)
	eventually(c.t, "the notice is sent", func() bool { return len(c.notices(name)) > 0 })
	c.links[name] = decideLink.FindString(c.notices(name)[0])
}

// attachmentOf returns a file of several chunks.
func attachmentOf(name string) string { return strings.Repeat("\xff\x00"+name, 1<<17) }

func (c *customers) email(word string) {
	c.emailed = append(c.emailed, word)
	c.front.email(word)
	c.front.wantEmailAnsweredOnce(c.emailed)
}

// notices returns the letters that ask ada to approve the order of that name.
func (c *customers) notices(name string) []string {
	return slices.DeleteFunc(c.front.letters("ada@shop.example"), func(body string) bool {
		return !strings.Contains(body, name) || !decideLink.MatchString(body)
	})
}

// finish checks that what store left is there, and goes on with each part of it.
func (c *customers) finish(name string) {
	c.do("turn show coder "+name, "asked-"+name, "new sw")
	c.do("send coder --conversation "+name+" --wait", "resumed ssww")

	c.front.say(c.visitors[name], name+"-again")
	c.front.wantChatAnsweredOnce(c.visitors[name])
	c.email(name + "-again")

	c.do("erasure show "+c.erasures[name], "request-"+name)
	out, err := c.try(c.t.Context(), c.build, "send keeper --id "+name+" --wait -o json")
	refused := strings.Contains(fmt.Sprint(out, err), "was erased") && c.build == current
	if !refused && (err != nil || !strings.Contains(out, `"erased": true`)) {
		c.t.Errorf("under %s, erased mail that is sent again gets %s, %v", c.build, out, err)
	}
	if history := c.do("event export"); strings.Contains(history, "erased-"+name) || !strings.Contains(history, "chat:kept") {
		c.t.Errorf("under %s, the export must name the sender who was kept, and not erased-%s", c.build, name)
	}

	if _, err := os.Stat(c.dir + "/read-" + name); err == nil {
		c.t.Errorf("the attachment %s was read while its seat was paused", name)
	}
	c.do("seat resume reader --reason r")
	c.do("send reader --id " + name + " --attach blob --wait")
	if got, err := os.ReadFile(c.dir + "/read-" + name); string(got) != attachmentOf(name) {
		c.t.Errorf("the attachment %s has changed, and has %d bytes: %v", name, len(got), err)
	}

	c.front.request("POST", c.links[name], "verb=approve", http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, ignoreBody)
	eventually(c.t, "the order is made", func() bool { return slices.Contains(c.lines("resumed"), "clerk "+name+" made") })
}

// wantWorkedOnce checks what the programs and ada have seen of the finished customers of those names.
func (c *customers) wantWorkedOnce(names ...string) {
	wantOnce(c.t, "orders", c.ordered(), names)
	for _, witness := range []string{"clerk", "reader"} {
		wantOnce(c.t, witness, c.lines(witness), names)
	}
	for _, name := range names {
		if notices := c.notices(name); len(notices) != 1 {
			c.t.Errorf("want one notice of the order %s, but got %q", name, notices)
		}
	}
	c.do("audit")
}

// The release and this build take turns on one data directory, as far as there is a way back.
func TestCustomersOfLaterReleases(t *testing.T) {
	eachUpgrade(t, []build{fourth, fifth, sixth, seventh}, takeTurnsWithCustomers)
}

func takeTurnsWithCustomers(t *testing.T, release build) {
	c := newCustomers(t)
	restart := func(b build) {
		c.stop(syscall.SIGTERM)
		if err := os.RemoveAll(c.dir + "/n.data/seats"); err != nil { // so that sessions come from the fleet's store
			t.Fatal(err)
		}
		c.start(b).ready()
	}
	c.start(release).ready()
	c.store("alpha")
	restart(current)
	c.finish("alpha")
	c.store("bravo")
	restart(release.wayBack())
	c.finish("bravo")
	c.store("charlie")
	restart(current)
	c.do("fleet upgrade")
	c.finish("charlie")
	c.wantWorkedOnce("alpha", "bravo", "charlie")
}

func TestCustomersInABackupOfLaterReleases(t *testing.T) {
	eachUpgrade(t, []build{fourth, fifth, sixth, seventh}, restoreCustomers)
}

func restoreCustomers(t *testing.T, release build) {
	c := newCustomers(t)
	c.start(release).ready()
	c.store("saved")
	c.backUpAndRestore()
	c.finish("saved")
	c.wantWorkedOnce("saved")
}
