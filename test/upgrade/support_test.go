package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// supportCompany has what supportRoles need besides themselves.
const supportCompany = `estate: {}
servers: {shop: $shop}
roles:
  - {handle: ada, kind: human}
`

// supportRoles use what level 4 stores. The seat ops may make that many orders in a day. Only an echo has a short
// lease, because a busy machine can lose such a lease, and a program's turn would then run twice.
func supportRoles(orders int) string {
	return fmt.Sprintf(`  - {handle: quick, runner: {echo: {}}, lease_ttl: 6s}
  - {handle: ops, runner: $order, servers: [shop], rules: [{tool: shop__order, total: {per: seat, day: %d}, then: deny}]}
  - {handle: guide, runner: $note, documents: [help/]}
  - {handle: chat, runner: $repeat, memory: {scope: sender}, budget: {turns: {day: 1000}}, web: {}}
`, orders)
}

var chatKey = regexp.MustCompile(`web:chat:visitor:\w+`)

// support is a node that runs supportRoles. Each case is stored by one build, and finished by the next.
type support struct {
	*node
	front    *front
	cases    []string
	visitors map[string]*visitor // by case
}

// newSupport prepares a node that has not been started yet.
func newSupport(n *node) *support {
	// It is about noon in the company, so that a total's day does not end during the test.
	zone := fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12)
	company := strings.Join(n.lines("company.yaml"), "\n")
	n.write("company.yaml", strings.Replace(company, "Acme", "Acme, timezone: "+zone, 1))

	if err := os.Mkdir(filepath.Join(n.dir, "help"), 0o700); err != nil {
		n.t.Fatal(err)
	}

	f := &front{site: n.site, nodes: []*node{n.withHooks()}}
	return &support{node: n, front: f, visitors: map[string]*visitor{}}
}

// store leaves, under a name, a tenure with a short lease, a call that counts towards a total, a synced document, and a
// taken conversation in which a person has replied and the customer has written again.
func (s *support) store(name string) {
	s.cases = append(s.cases, name)
	s.wantShortLease()

	s.do("send ops --id " + name + " --wait")
	s.wantTotal()

	s.write("help/"+name+".md", "The "+name+" poster is printed on matte paper.")
	s.do("page sync help --to help/", "1 created")

	v := s.front.newVisitor()
	s.visitors[name] = v
	s.front.say(v, name)
	s.front.wantChatAnsweredOnce(v)

	key := s.conversation(name)
	s.do("conversation take chat " + key + " --for ada")
	s.do("conversation reply chat " + key + " --text personal-" + name + " --wait 1m")
	s.front.say(v, name+"-waiting")
	s.await("conversation show chat "+key+" -o json", `"waitsForPerson": true`)
}

// conversation returns the key of a case's chat.
func (s *support) conversation(name string) string {
	command := "conversation ls chat -o json --search " + name
	s.await(command, "web:chat:")
	return chatKey.FindString(s.do(command))
}

// finish checks that what store left is there, and goes on with each part of it.
func (s *support) finish(name string) {
	s.wantShortLease()
	s.wantTotal()
	s.finishDocument(name)
	s.finishConversation(name)
}

// wantShortLease checks the running build's claim of the seat quick. A release claims it for the role's TTL. This build takes
// the fleet's, and a single node has no pulse.
func (s *support) wantShortLease() {
	s.do("send quick --wait")
	ttl := `"ttl_ms":45000,`
	if s.build != current {
		s.do("seat explain quick", "lease_ttl 6s")
		ttl = `"ttl_ms":6000,`
	}

	var claim string
	for line := range strings.Lines(s.do("event export")) {
		if strings.Contains(line, ".seat.quick.tenure") && strings.Contains(line, `"seat-claimed"`) {
			claim = line
		}
	}
	if !strings.Contains(claim, ttl) || strings.Contains(claim, `"pulse"`) {
		s.t.Errorf("under %s, want a claim with %s and no pulse: %s", s.build, ttl, claim)
	}
}

// wantTotal checks that the rule has counted one order for each case.
func (s *support) wantTotal() {
	const check = "call check ops shop__order -o json"
	s.await(check, `"holderAnswered": true`)
	s.do(check, fmt.Sprintf(`"counted": %d,`, len(s.cases)))
}

func (s *support) finishDocument(name string) {
	page := "help/" + name + ".md"
	s.await("search "+name, page)
	s.do("send guide --id " + name + ` --data '{"text":"How is the ` + name + ` poster printed?"}' --wait`)
	s.await("turn show guide "+name, page+", version 1")

	// If the page had lost its origin, it would count as written by hand, and the sync would skip it.
	s.write(page, "The "+name+" poster is printed on glossy paper.")
	s.do("page sync help --to help/", "0 created, 1 updated", "0 skipped")
	s.do("page get "+page, "glossy")
}

func (s *support) finishConversation(name string) {
	key := s.conversation(name)
	s.do(`send chat --from chat:other --data '{"text":"barrier"}' --wait`) // by now the seat has read the earlier mail
	s.do("conversation show chat "+key+" -o json", `"person": "ada"`, "personal-"+name, name+"-waiting")
	if slices.Contains(s.lines("chat"), name+"-waiting") {
		s.t.Errorf("under %s, the agent has answered in the conversation %s, which ada has", s.build, name)
	}

	v := s.visitors[name]
	s.do("conversation return chat " + key)
	s.front.wantChatAnsweredOnce(v)
	wantOnce(s.t, "replies of a person", s.front.transcript(v)["person"], []string{"personal-" + name})
}

// wantTotalUsedUp checks that the rule denies a further order, so that the shop has seen one for each case.
func (s *support) wantTotalUsedUp() {
	s.do("call check ops shop__order", "DENY")
	s.do("send ops --id excess --wait")
	wantOnce(s.t, "orders", s.ordered(), s.cases)
}

// The release and this build take turns on one data directory, as far as there is a way back.
func TestSupportOfLaterReleases(t *testing.T) {
	eachUpgrade(t, []build{fifth, sixth, seventh}, takeTurnsWithSupport)
}

func takeTurnsWithSupport(t *testing.T, release build) {
	s := newSupport(newSite(t, supportCompany+supportRoles(3)).node("n"))
	s.start(release).ready()
	s.store("alpha")

	s.stop(syscall.SIGKILL).start(current).ready() // so that this build finds a short lease that was not released
	s.finish("alpha")
	s.store("bravo")

	s.stop(syscall.SIGTERM).start(release.wayBack()).ready()
	s.finish("bravo")
	s.store("charlie")

	s.stop(syscall.SIGTERM).start(current).ready()
	s.do("fleet upgrade")
	s.finish("charlie")

	s.wantTotalUsedUp()
	s.do("audit")
}

func TestSupportInABackupOfLaterReleases(t *testing.T) {
	eachUpgrade(t, []build{fifth, sixth, seventh}, restoreSupport)
}

func restoreSupport(t *testing.T, release build) {
	s := newSupport(newSite(t, supportCompany+supportRoles(1)).node("n"))
	s.start(release).ready()
	s.store("saved")

	s.backUpAndRestore()
	s.finish("saved")

	s.wantTotalUsedUp()
	s.do("audit")
}
