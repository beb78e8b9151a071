package graph_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func findOfAda(args string) string {
	return `{ findConversations(handle: "ada" ` + args + `) { openKnown queued edges { node { conversation } } } }`
}

func TestWhoDecidesFindsOnlyHerConversations(t *testing.T) {
	atDesk(t, "", "decide", func(d *desk) {
		d.take("ada", "hers", "ann")
		d.take("ada", "his", "zoe")
		d.wait(mailIn("queued", "m"))
		d.complete(mailIn("c", "n"), "yes")
		lapsed := d.take("ada", "lapsed", "ann")
		*lapsed = job.Lapse(job.Escalate(*lapsed, start), "1h", start)
		d.want(ofC(`state`), `"conversation":null`)
		for _, args := range []string{``, `state: WAITING`} {
			d.want(findOfAda(args), `"queued":0,"edges":\[{"node":{"conversation":"hers"}}\]`)
		}
		d.want(findOfAda(`state: DONE`), `"edges":\[\]`)
		hers := `{ conversation(handle: "ada", conversation: "hers") { unanswered { id } %s } }`
		d.want(fmt.Sprintf(hers, `turns { edges { cursor } }`), "FORBIDDEN")
		d.wait(mailIn("hers", "waits"))
		d.want(fmt.Sprintf(hers, ``), `"waits"`)
	})
}

func TestAReaderFindsAllConversations(t *testing.T) {
	atDesk(t, "", "read", func(d *desk) {
		d.take("ada", "taken", "zoe")
		ended := d.take("ada", "returned", "zoe")
		*ended = job.Return(*ended, "", start)
		d.wait(mailIn("queued", "m"))
		d.complete(mailIn("c", "n"), "yes")
		d.posts["n "] = events.ReplyPosted{}
		const query = `{ findConversations(handle: "ada") { queued edges { node { conversation delivery } } } }`
		d.want(query, `"queued":1,.*{"conversation":"c","delivery":"DELIVERED"}`)
		d.deps.Jobs = nil
		d.want(query, `"queued":1,`)
	})
}

func TestJobsThatCannotBeReadAreNotLeftOut(t *testing.T) {
	for name, c := range map[string]struct {
		query string
		setUp func(*desk)
	}{
		"their list":   {findOfAda(``), func(d *desk) { d.jobs.scanErr = events.ErrUnavailable }},
		"kept mail":    {findOfAda(`search: "parcel"`), func(d *desk) { d.take("ada", "d", "zoe", "parcel") }},
		"an ended job": {ofC(`messages { text }`), func(d *desk) { j := d.take("ada", "c", "zoe"); *j = job.Return(*j, "", start) }},
	} {
		atDesk(t, name, "read", func(d *desk) {
			d.complete(mailIn("c", "m"), "yes")
			d.jobs.getErr = events.ErrUnavailable
			c.setUp(d)
			d.want(c.query, `^{"errors"`)
		})
	}
}

func TestWhoDecidesGetsOnlyTheFilesOfHerConversations(t *testing.T) {
	const allowed, refused = http.StatusNotFound, http.StatusForbidden // this node has no files
	for name, c := range map[string]struct {
		path  string
		setUp func(*desk)
		want  int
	}{
		"kept for her":          {"ada?mail=kept-c", nil, allowed},
		"kept for another":      {"ada?mail=kept-d", nil, refused},
		"waiting":               {"ada?mail=waiting-c", nil, allowed},
		"waiting elsewhere":     {"ada?mail=waiting-d", nil, refused},
		"completed":             {"ada?mail=done-c", func(d *desk) { d.deps.Records = nil }, allowed},
		"completed elsewhere":   {"ada?mail=done-d", nil, refused},
		"only recorded":         {"ada?mail=old-c", nil, allowed},
		"recorded elsewhere":    {"ada?mail=old-d", nil, refused},
		"a record is too large": {"ada?mail=kept-c", func(d *desk) { d.records.err = steps.ErrTooLarge }, allowed},
		"there are no records":  {"ada?mail=kept-c", func(d *desk) { d.deps.Records = nil }, allowed},
		"there are no jobs":     {"ada?mail=kept-c", func(d *desk) { d.deps.Jobs = nil }, refused},
		"at another seat":       {"bob?mail=kept-c", nil, refused},
		"not her seat any more": {"ada?mail=kept-c", func(d *desk) { d.deps.Tokens = tokens(d.t, "ann:"+annsToken+" decide seats=bob") }, refused},
		"no mail's id":          {"ada?mail=a%0Ab", func(d *desk) { d.wait(mailIn("c", "a\nb")) }, refused},
	} {
		atDesk(t, name, "decide", func(d *desk) {
			for key, person := range map[string]string{"c": "ann", "d": "zoe"} {
				d.take("ada", key, person, "kept-"+key)
				d.wait(mailIn(key, "waiting-"+key))
				d.complete(mailIn(key, "done-"+key), "yes")
				d.record(mailIn(key, "old-"+key))
			}
			if c.setUp != nil {
				c.setUp(d)
			}
			w, path := httptest.NewRecorder(), "/seats/"+strings.Replace(c.path, "?", "/attachments/"+events.Digest("file")+"?", 1)
			if graph.New(d.deps).ServeHTTP(w, asAnn(httptest.NewRequest(http.MethodGet, path, nil))); w.Code != c.want {
				d.t.Errorf("got %d %s, want %d", w.Code, w.Body, c.want)
			}
		})
	}
}

func TestKeptMailInLists(t *testing.T) {
	atDesk(t, "a search reads all that waits", "read", func(d *desk) {
		j := d.take("ada", "c", "zoe", "answered", "parcel", "a", "b", "erased", "last")
		j.Taking.Messages[0].Done = true
		*j, _ = job.AddReply(*j, events.JobMessage{ID: "reply"}, 0)
		d.want(findOfAda(`search: "parcel"`), `"conversation":"c"`)
		d.want(findOfAda(`search: "answered"`), `"edges":\[\]`)
		d.want(ofC(`question summary`), `"question":"last","summary":"With a person"`)
		d.want(findOfAda(`search: "`+strings.Join(numbered("", conversation.MaxWords+1), " ")+`"`), "words; write at most")
	})
	atDesk(t, "its job was just erased", "read", func(d *desk) {
		d.jobs.gone = d.take("ada", "c", "zoe", "m").ID()
		d.want(`{ findConversations { openKnown edges { node { delivery } } } }`, `"openKnown":true,"edges":\[\]`)
		d.want(ofC(`delivery`), `^{"data":{"conversation":null}`)
	})
	atDesk(t, "too many messages", "read", func(d *desk) {
		d.take("ada", "quiet", "zoe")
		for _, key := range numbered("c", 5) {
			d.take("ada", key, "zoe", numbered("m", job.MaxKept)...)
		}
		d.want(findOfAda(`search: "m1"`), `"openKnown":true`)
		d.take("ada", "one more", "zoe", "m")
		d.take("ada", "and another", "zoe", numbered("m", job.MaxKept)...)
		d.want(findOfAda(`search: "m1"`), `"openKnown":false`)
		d.want(findOfAda(``), `"openKnown":true`)
	})
	atDesk(t, "too many bytes", "read", func(d *desk) {
		d.take("ada", "c", "zoe", "m")
		d.take("ada", "d", "zoe", "large1", "large2", "m")
		d.want(findOfAda(``), `"openKnown":false`)
	})
}

func TestTurnsGoOnWithThoseThatAreOnlyRecorded(t *testing.T) {
	const fields = `edges { cursor node { completion { workKey } } } pageInfo { hasNextPage endCursor }`
	atDesk(t, "page by page", "read", func(d *desk) {
		d.record(mailIn("c", "m0"))
		d.record(mailIn("c", "m1"))
		d.complete(mailIn("c", "m2"), "yes")
		d.complete(mailIn("c", "m3"), "yes")
		d.records.all = d.records.all[:2]
		after := ""
		for n := 3; n >= 0; n-- {
			want := fmt.Sprintf(`"edges":\[{"cursor":"[^"]+","node":{"completion":{"workKey":"m%d"}}}\],"pageInfo":{"hasNextPage":%t,"endCursor":("[^"]+")`, n, n > 0)
			after = "after: " + d.want(ofC(`turns(first: 1 `+after+`) { `+fields+` }`), want)
		}
		first := d.want(ofC(`turns { `+fields+` }`), `"m2".*"cursor":("[^"]+"),"node":{"completion":{"workKey":"m1"`)
		d.want(ofC(`turns(after: `+first+`) { `+fields+` }`), `"edges":\[{"cursor":"[^"]+","node":{"completion":{"workKey":"m0"}}}\]`)
		d.want(ofC(`turns(after: "nonsense") { `+fields+` }`), "BAD_REQUEST")
	})
	atDesk(t, "an empty page has a cursor", "read", func(d *desk) {
		d.record(mailIn("c", "old"))
		d.complete(mailIn("c", "m1"), "yes")
		d.complete(mailIn("c", "m2"), "yes")
		after := d.want(ofC(`turns { `+fields+` }`), `"m1".*"hasNextPage":true,"endCursor":("[^"]+")`)
		after = d.want(ofC(`turns(after: `+after+`) { `+fields+` }`), `"edges":\[\].*"hasNextPage":true,"endCursor":("[^"]+")`)
		d.want(ofC(`turns(after: `+after+`) { `+fields+` }`), `"old".*"hasNextPage":false`)
	})
	atDesk(t, "mail without a conversation has one turn", "read", func(d *desk) {
		d.record(mailIn("", "m"))
		d.wait(mailIn("", "m"))
		query := `{ conversation(handle: "ada", eventId: "m") { turns(first: 5 %s) { ` + fields + ` } } }`
		after := d.want(fmt.Sprintf(query, ""), `"workKey":"m".*"endCursor":("[^"]+")`)
		d.want(fmt.Sprintf(query, "after: "+after), `"edges":\[\]`)
	})
	atDesk(t, "in a replay without the record of turns", "read", func(d *desk) {
		d.record(mailIn("c", "old"))
		d.complete(mailIn("c", "m"), "yes")
		d.deps.Records = nil
		d.want(ofC(`turns { edges { node { completion { workKey } } } }`), `"edges":\[{"node":{"completion":{"workKey":"m"}}}\]`)
	})
}
