package node_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
	"github.com/seat-tenure/tenure/internal/turn"
)

func (d *shopDesk) parkedFor(reason string) int {
	return strings.Count(d.graphql(`{parkedMail(handle: "support") {edges {node {reason}}}}`, anyAnswer)[0], reason)
}

// dead returns the headers and data of all parked mail.
func (d *shopDesk) dead() (all string) {
	for r, err := range broker.FactsOf(d.Conn, events.StreamDead).After(d.t.Context(), d.Subjects.Dead("support", "*"), 0) {
		if err != nil {
			d.t.Fatal(err)
		}
		p, _ := r.Event.(events.MailParked)
		all += fmt.Sprintf("%v %s\n", p.Header, p.Data)
	}

	return all
}

func (d *shopDesk) turnsOnSharedID() (n int) {
	for _, req := range d.ran() {
		if req.Events[0].ID == sharedID {
			n++
		}
	}

	return n
}

// Whatever Ann's mail is doing, her other mail with its id is refused or parked, and is never answered as a repeat.
func TestAnIDBelongsToItsData(t *testing.T) {
	t.Parallel()
	for name, state := range idStates {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				state.reach(d)
				for name, route := range idRoutes {
					if route.anonymous || route.onlyUnfinished {
						continue
					}
					got := route.send(d, ann)
					if strings.Contains(got, annsMark) || route.parks == strings.Contains(got, "its id is in use") {
						t.Errorf("%s: Ann is told %s", name, got)
					}
				}

				if state.finish != nil {
					state.finish(d)
				}
				d.Advance(3 * time.Minute)
				d.wantOnlyAnnAnswered()

				told := strings.Contains(strings.Join(d.callbacks(), "\n"), `"conversation":"anns","outcome":"failed"`)
				withPerson := name == "kept for a person" // no apology goes into her conversation
				if d.parkedFor(mailid.OtherData) == 0 || told == withPerson {
					t.Errorf("her mail over NATS was not parked and reported: %s", d.callbacks())
				}
			})
		})
	}
}

func TestAWebhookMayRepeatItselfInOtherWords(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		for attempt := range 2 {
			h := http.Header{"Authorization": {"Bearer " + shopKey}, "Idempotency-Key": {"7"}}
			d.node.Hooks.(*memoryListener).request("POST /hooks/orders", fmt.Sprintf(`{"thread":"anns","attempt":%d}`, attempt), h)
			d.Advance(time.Minute)
		}
		if turns, parked := d.turnsOnSharedID(), d.parkedFor("its id"); turns != 1 || parked > 0 {
			t.Errorf("there were %d turns, and %d mails are parked", turns, parked)
		}
	})
}

func TestTheFilesOfARepeatCount(t *testing.T) {
	atIDDesks(t, func(_ *testing.T, d *shopDesk) {
		query := "wait=5s&" + ann.query()
		for range 2 {
			d.upload(sharedID, query, "200 .*re: hello", "data", `{"text":"hello"}`, "a.txt", "the first")
		}
		d.upload(sharedID, query, "409 .*other data or files", "data", `{"text":"hello"}`, "a.txt", "the second")
		d.download("the first", "200 the first")
	})
}

// Her mail may be complete, or the erasure may have to complete it.
func TestAnErasedIDSwallowsNoMail(t *testing.T) {
	t.Parallel()
	states := maps.Clone(idStates)
	states["parked"] = idState{reach: annSends("overspend")}

	for name, state := range states {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				state.reach(d)
				d.accepted(`erase(sender: "chat:ann", reason: "a test")`)
				d.Advance(2 * time.Minute)
				d.setDown(false)
				d.graphql("mutation {"+resumeSupport+" {__typename}}", anyAnswer)
				turns := d.turnsOnSharedID()

				// The API tells both the same, or it would say who was erased.
				bens, anns := idRoutes["HTTP"].send(d, ben), idRoutes["HTTP"].send(d, ann)
				if !strings.HasPrefix(bens, "409") || anns != bens {
					t.Errorf("Ben is told %s, and Ann %s", bens, anns)
				}
				for _, c := range []idCustomer{ann, ben} {
					d.api("GET /seats/support/completions/"+sharedID+"?"+c.query(), "", `200 .*"reply":null.*erased`)
				}

				d.publish(ann, "hello "+annsMark)
				d.Advance(time.Minute)
				if d.parkedFor(mailid.NoProof) != 1 {
					t.Error("her own mail is not parked")
				}
				if dead := d.dead(); strings.Contains(dead, annsMark) || strings.Contains(dead, "chat:ann") {
					t.Errorf("her own repeat is stored again: %s", dead)
				}

				d.publish(ben, "for-ben")
				idRoutes["a webhook"].send(d, ben)
				d.Advance(time.Minute)
				if parked, ran := d.parkedFor("its id")-1, d.turnsOnSharedID()-turns; parked != 2 || ran > 0 {
					t.Errorf("%d of Ben's 2 mails are parked, and %d turns have run", parked, ran)
				}
				if name == "complete" && !strings.Contains(d.dead(), "for-ben") {
					t.Error("Ben's mail is not kept, though the completion proves that it is not hers")
				}
			})
		})
	}
}

// completeWithoutDigests records Ann's mail with that id as release 0.6.0 would.
func (d *shopDesk) completeWithoutDigests(id, why string) {
	d.t.Helper()
	alone := []string{id}
	c := events.TurnCompleted{
		Handle: "support", EventID: id, EventIDs: alone, WorkKey: turn.WorkKey(alone), Epoch: 1, Owner: "older:0000000a",
		Outcome: events.OutcomeStopped, Why: why,
	}
	if why == "" {
		c.Outcome = events.OutcomeDone
		c.Reply = []byte(`"` + annsMark + `"`)
		c.Origins = map[string]events.MailOrigin{id: {Sender: "chat:ann"}}
	}

	w, err := events.Encode(d.Subjects, events.Meta{ID: id, Source: c.Owner, Time: time.Now()}, c)
	if err == nil {
		_, err = d.Conn.Stream(events.StreamWork).Append(d.t.Context(), w)
	}
	if err != nil {
		d.t.Fatal(err)
	}
	d.Advance(time.Minute)
}

func TestACompletionWithoutDigestsProvesNoRepeat(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		post := "POST /seats/support/mail?wait=5s&" + ann.query()
		const data = `{"text":"slow ` + annsMark + `"}`

		// The ledger keeps the first completion, and the record of the turn has the data.
		annSends("slow")(d)
		d.completeWithoutDigests(sharedID, "")
		d.api(post, data, "200 .*"+annsMark, "Idempotency-Key", sharedID)
		d.api(post, `{"text":"cancel"}`, "409 .*other data", "Idempotency-Key", sharedID)
		d.publish(ann, "slow "+annsMark)
		d.publish(ann, "cancel")
		d.Advance(time.Minute)
		if n := d.parkedFor("its id"); n != 1 {
			t.Errorf("%d mails are parked, want the one with other data", n)
		}

		d.completeWithoutDigests("unrecorded", "")
		d.api(post, data, "409 .*no longer known", "Idempotency-Key", "unrecorded")
		d.api("GET /seats/support/completions/unrecorded?"+ann.query(), "", "200 .*"+annsMark)
	})
}

func TestAnErasedIDThatNamesNobodySwallowsNoMail(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		d.completeWithoutDigests(sharedID, idowner.WhyErased)
		d.api("POST /seats/support/mail?"+ben.query(), `{}`, "409 .*erased", "Idempotency-Key", sharedID)
		d.publish(ben, "for-ben")
		d.Advance(time.Minute)
		if d.parkedFor(mailid.NoProof) != 1 {
			t.Error("Ben's mail is not parked")
		}
	})
}

func TestMailThatNoRecordProvesARepeatIsParkedWhole(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		d.completeWithoutDigests(sharedID, "")
		d.publish(ann, "cancel")
		d.Advance(time.Minute)
		if d.parkedFor(mailid.NoProof) != 1 || !strings.Contains(d.dead(), "cancel") {
			t.Errorf("the parked mail is %q", d.dead())
		}
	})
}

func (d *shopDesk) download(content, pattern string) {
	d.t.Helper()
	d.api("GET /seats/support/attachments/"+blob.Digest([]byte(content))+"?mail="+sharedID, "", pattern)
}

// beginUpload sends a form up to the end of its first file. The function that it returns sends the rest, and returns the status.
func (d *shopDesk) beginUpload(c idCustomer, content string) (finish func() int) {
	var head bytes.Buffer
	form := multipart.NewWriter(&head)
	part, _ := form.CreateFormFile("file", "a.txt")
	io.WriteString(part, content)
	form.WriteField("data", `{"text":"hello"}`)

	rest, end := io.Pipe()
	d.t.Cleanup(func() { end.Close() })
	r, _ := http.NewRequestWithContext(d.t.Context(), http.MethodPost, "http://localhost/seats/support/mail?"+c.query(), io.MultiReader(&head, rest))
	r.Header = http.Header{"Authorization": {"Bearer " + memoryToken}, "Idempotency-Key": {sharedID}, "Content-Type": {form.FormDataContentType()}}
	transport := &http.Transport{DialContext: d.node.API.Listener.(*memoryListener).dial, DisableKeepAlives: true}

	var status int
	var sending sync.WaitGroup
	sending.Go(func() {
		if resp, err := transport.RoundTrip(r); err == nil {
			status = resp.StatusCode
			resp.Body.Close()
		}
	})
	d.Advance(time.Second)

	return func() int {
		fmt.Fprintf(end, "\r\n--%s--\r\n", form.Boundary())
		end.Close()
		sending.Wait()

		return status
	}
}

func TestUploadsThatOverlapKeepTheirFilesApart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		second idCustomer
		erase  string
	}{
		"another sender":            {second: idCustomer{ben.user, ann.conversation}},
		"another conversation":      {second: idCustomer{ann.user, ben.conversation}},
		"a sender who is erased":    {ben, `sender: "chat:ben"`},
		"a conversation, likewise":  {ben, `conversation: "bens"`},
		"erased, in a shared place": {idCustomer{ben.user, ann.conversation}, `sender: "chat:ben"`},
	} {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				wantStored := func(want ...string) {
					t.Helper()
					if got := d.stored(); !slices.Equal(got, want) {
						t.Errorf("the files are %q, want %q", got, want)
					}
					d.download("hers", "200 hers")
					d.download("his", "404")
				}

				finish := d.beginUpload(c.second, "his")
				d.upload(sharedID, "wait=5s&"+ann.query(), "200", "data", `{"text":"hello"}`, "a.txt", "hers")
				wantStored("hers", "his")

				if c.erase != "" {
					d.accepted(`erase(` + c.erase + `, reason: "a test")`)
					d.Advance(30 * time.Second)
					wantStored("hers")
				}
				if status := finish(); status != http.StatusConflict {
					t.Errorf("the second upload got %d", status)
				}
				wantStored("hers")
			})
		})
	}
}

func TestFilesOfEarlierReleasesAreServedAndErased(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		blobs := blob.Store{Broker: d.Conn}
		group := blob.Group{Kind: blob.Attachments, Seat: "support", ID: sharedID}
		if err := blobs.Put(t.Context(), group, blob.Digest([]byte("hers")), []byte("hers")); err != nil {
			t.Fatal(err)
		}
		annSends("hello")(d)
		d.download("hers", "200 hers")

		d.accepted(`erase(sender: "chat:ann", reason: "a test")`)
		d.Advance(time.Minute)
		if left := d.stored(); len(left) > 0 {
			t.Errorf("%q is left", left)
		}
	})
}
