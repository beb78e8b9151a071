package events_test

import (
	"fmt"
	"maps"
	"reflect"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestCloudEventsInEveryForm(t *testing.T) {
	const attributes = `{"specversion":"1.0","id":"1","type":"task_assigned","source":"/shop","subject":"order","conversation":7`
	binary := events.Header{"Ce-Id": {"1"}, "CE-TYPE": {"task_assigned"}, "ce-source": {"/shop"}, "Ce-Subject": {"order"}, "ce-conversation": {"7"}, "Content-Type": {"text/plain"}}
	for _, c := range []struct {
		header     events.Header
		body, data string // data is "" if the mail is unreadable
	}{
		{binary, `{"a":1}`, `{"a":1}`},
		{binary, ``, `null`},
		{binary, `hello`, `"hello"`},
		{binary, `{"specversion":"1.0","id":"inner"}`, `{"specversion":"1.0","id":"inner"}`},
		{nil, attributes + `,"data":{"n":12345678901234567890}}`, `{"n":12345678901234567890}`},
		{events.Header{"Content-Type": {"application/cloudevents+json"}}, attributes + `}`, `null`},
		{nil, attributes + `,"data_base64":"e30="}`, `{}`},
		{nil, attributes + `,"data_base64":"/w=="}`, ``},
		{nil, attributes + `,"sender":"a\r\nb"}`, ``},
		{nil, `{"id":"1","type":"task_assigned"}`, ``},
	} {
		before := maps.Clone(c.header)
		m, err := events.DecodeMail(fleet, events.Message{Subject: fleet.Mail("a", events.Inbox), Header: c.header, Data: []byte(c.body)})
		got := fmt.Sprintln(m.ID, m.Type, m.Origin().Source, m.Subject, m.Conversation)
		if string(m.Data) != c.data || err == nil && got != "1 task_assigned /shop order 7\n" || !reflect.DeepEqual(before, c.header) {
			t.Errorf("%s: got %s%s, %v", c.body, got, m.Data, err)
		}
	}
}

func FuzzStructuredMail(f *testing.F) {
	f.Add([]byte(`{"specversion":"1.0","id":"1","type":"t","subject":"s","data":[1]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		m, err := events.DecodeMail(fleet, events.Message{Subject: fleet.Mail("a", events.Inbox), Data: body})
		if _, again := events.EncodeMail(fleet, m, "1"); err == nil && again != nil {
			t.Errorf("%+v was read, and cannot be written: %v", m, again)
		}
	})
}
