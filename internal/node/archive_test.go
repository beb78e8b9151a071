package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
	"github.com/seat-tenure/tenure/internal/node"
)

const archivedShopDoc = `company: {name: Shop}
roles:
  - {handle: ada, kind: human}
  - {handle: support, placement: {node: a}, runner: {exec: [agent]}, supervisor: ada, approve: [shop__refund]}
archive: {keep: {shop__refund: [eur]}}
`

// archivedShop is a fleet in which node a runs the seat, and only node b has the archive's key.
type archivedShop struct {
	*sagaShop
	target     archiver.Target
	privateKey string
}

func newArchivedShop(t *testing.T, store objectstore.Store) *archivedShop {
	s := &archivedShop{sagaShop: &sagaShop{Fleet: seattest.New(t, 15*time.Second), t: t, nodes: map[string]*hosted{}}}
	s.target.Store = store
	var err error
	if s.privateKey, _, err = archive.NewKey(); err != nil {
		t.Fatal(err)
	}
	if s.target.Key, err = archive.ParseKey([]byte(s.privateKey)); err != nil {
		t.Fatal(err)
	}

	type order struct {
		EUR  int    `json:"eur"`
		Note string `json:"note"`
	}
	outside := func(_ context.Context, _ tool.Call, o order) (any, error) { return "done: " + o.Note, nil }
	for _, id := range []string{"a", "b"} {
		s.nodes[id] = boot(t, s.Fleet, id, []byte(archivedShopDoc), func(g *node.Given) {
			g.Tools = []tool.Tool{tool.New("shop__refund", "Refunds.", true, outside), tool.New("shop__note", "Notes.", true, outside)}
			g.Runner = func(company.Role) runner.Runner { return s }
			if id == "b" {
				g.Archive = s.target
			}
		})
	}
	s.Until(func() bool { return s.nodes["a"].held() == 1 })

	return s
}

func (*archivedShop) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner. It puts the customer's text into its calls and errors.
func (*archivedShop) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	done := runner.Reply{JSON: []byte(`"done"`)}
	if req.Resume != nil {
		return done, nil
	}
	var mail struct{ Text string }
	if err := json.Unmarshal(req.Events[0].Data, &mail); err != nil {
		return runner.Reply{}, err
	}

	arguments := fmt.Appendf(nil, `{"eur":900,"note":%q}`, mail.Text)
	switch verb, _, _ := strings.Cut(mail.Text, " "); verb {
	case "refund":
		calls.Call(ctx, "1", "shop__refund", arguments)
		return done, nil
	case "break":
		calls.Call(ctx, "1", "shop__note", arguments)
	case "panic":
		panic(mail.Text)
	}

	return runner.Reply{}, fmt.Errorf("cannot %s", mail.Text)
}

// refund has Zelda ask for a refund, and approves it.
func (s *archivedShop) refund(thread string) {
	s.t.Helper()
	s.write("zelda", "support", thread, "refund my marzipan")
	job := regexp.MustCompile(`job-\w+`).FindString(s.graphql("a", `{ jobs(states: [WAITING]) { edges { node { id } } } }`))
	s.operate(fmt.Sprintf("approveJob(id: %q", job))
}

// operate completes a mutation with a reason that names the customer.
func (s *archivedShop) operate(start string) {
	s.t.Helper()
	if got := s.mutate("a", start+`, reason: "zelda asked") { ... on Refused { message } }`); strings.Contains(got, "message") {
		s.t.Fatalf("%s: %s", start, got)
	}
	s.Advance(2 * time.Second)
}

// archived audits the archive, and returns its events as lines.
func (s *archivedShop) archived() string {
	s.t.Helper()
	reader, err := archive.Open(s.t.Context(), s.target.Store, s.target.Key.Trusted())
	if err != nil {
		s.t.Fatal(err)
	}

	if report, err := evidence.Audit(s.t.Context(), reader, nil); err != nil || !report.OK() {
		s.t.Fatalf("the audit says %v (%v)", report.Violations, err)
	}

	var lines []byte
	_, _, err = reader.Verify(s.t.Context(), nil, func(segment *archive.Segment) error {
		for _, m := range segment.Messages {
			lines = append(audit.AppendMessage(lines, m), '\n')
		}
		return nil
	})
	if err != nil {
		s.t.Fatal(err)
	}

	return string(lines)
}

func TestNoCustomerReachesTheArchive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newArchivedShop(t, &objectstest.Memory{})
		forbidden := []string{"zelda", "c.example", "marzipan", events.RowKey("email:zelda@c.example")}
		s.refund("refund")
		for _, verb := range []string{"park", "panic", "break", "fail"} {
			id := verb + "-zelda@c.example" // senders choose their ids
			forbidden = append(forbidden, events.RowKey(id))
			s.write("zelda", "support", verb, verb+" my marzipan", func(m *events.Mail) {
				m.ID = id
				if verb == "park" {
					m.Type = "marzipan"
				}
			})
		}

		s.operate(`replayParked(handle: "support"`)
		s.Advance(time.Minute)
		parked := slices.DeleteFunc(s.History(events.StreamDead), func(r events.Recorded) bool { return events.Name(r.Event) != "mail-parked" })
		forbidden = append(forbidden, parked[0].Event.(events.MailParked).Key())
		s.operate(fmt.Sprintf(`dropParked(handle: "support", positions: ["%d"]`, parked[len(parked)-1].Seq))
		for _, verb := range []string{"pause", "resume", "release"} {
			s.operate(verb + `Seat(handle: "support"`)
		}
		s.Advance(time.Minute) // all this is archived before an erasure could mask it

		s.mutate("a", `blockSender(id: "zelda@c.example") { blocked }`)
		s.mutate("a", `erase(sender: "email:zelda@c.example", reason: "zelda asked") { done }`)
		s.Until(s.erased)
		s.operate(`fenceSeat(handle: "support"`)
		s.Advance(time.Minute)

		archived := s.archived()
		for want := range strings.FieldsSeq(`{"eur":900} shop__note call-concluded panicked broke_after_acting "parked" mail-replayed mail-returned
			mail-dropped seat-paused seat-resumed seat-released seat-fenced sender-blocked erasure-requested erasure-found erasure-completed`) {
			if !strings.Contains(archived, want) {
				t.Errorf("the archive has no %s, so the test says nothing about that", want)
			}
		}
		for _, line := range regexp.MustCompile("(?i).*("+strings.Join(forbidden, "|")+").*").FindAllString(archived, -1) {
			t.Errorf("the archive has the customer in %s", line)
		}
		if secret := s.privateKey[len(s.privateKey)-40:]; strings.Contains(archived+s.export("a"), secret) {
			t.Error("the private key is in the archive or the event log")
		}
	})
}

func TestTheArchiveOutlastsAnOutageAndAShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &objectstest.Memory{}
		store.Fail(os.ErrDeadlineExceeded)
		s := newArchivedShop(t, store)
		expect := func(result string, ageKnown bool) {
			t.Helper()
			s.Advance(80 * time.Second)
			s.expectAnswer("a", `{ duties { name holder result } }`, `"archive","holder":"b","result":"`+result)
			scraped := s.nodes["a"].API.Listener.(*memoryListener).request("GET /metrics", "", http.Header{"Authorization": {"Bearer " + memoryToken}})
			if !strings.Contains(scraped, "tenure_archive_enabled 1") || strings.Contains(scraped, "tenure_archive_segment_age_seconds") != ageKnown {
				t.Errorf("while the duty is %s, the metrics are %q", result, regexp.MustCompile(`tenure_archive.*`).FindAllString(scraped, -1))
			}
		}

		s.refund("during")
		expect("failed", false)
		store.Fail(nil)
		expect("ok", true)

		s.refund("last")
		s.nodes["b"].stop()
		if got := strings.Count(s.archived(), `{"eur":900}`); got != 2 {
			t.Errorf("the archive has %d refunds, want 2", got)
		}
	})
}

func TestANodeWithABadArchiveDoesNotStart(t *testing.T) {
	dir := t.TempDir()
	key := filepath.Join(dir, "archive.key")
	if _, err := archive.GenerateKey(key); err != nil {
		t.Fatal(err)
	}

	for want, section := range map[string]nodeconfig.ArchiveSection{
		"archive.key_file": {Store: dir, KeyFile: key + ".pub"},
		"archive.store":    {Store: filepath.Join(dir, "unmounted"), KeyFile: key},
	} {
		cfg := nodeconfig.Default()
		cfg.DataDir = t.TempDir()
		cfg.API.Listen = "127.0.0.1:0"
		cfg.Archive = section
		err := node.Run(t.Context(), node.Start{Config: cfg, Stderr: t.Output()})
		if bad, is := errors.AsType[*exitcode.Error](err); !is || bad.Code != exitcode.BadConfig || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want exit code 78 for %s", err, want)
		}
	}
}
