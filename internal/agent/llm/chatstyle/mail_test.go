package chatstyle_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
)

func TestEachKindOfMail(t *testing.T) {
	const (
		note    = `"type":"external_notification",`
		hook    = note + `"id":"hook:ci:77",`
		task    = `"type":"task_assigned",`
		asks    = `"type":"a2a_request","sender":"bob",`
		tells   = `"type":"a2a_message","sender":"bob",`
		slack   = note + `"sender":"slack:U1",`
		email   = note + `"sender":"email:a@b.example",`
		hi      = `"data":{"text":"Hi"}`
		inSlack = `"data":{"text":"Hi","channel":"C1","ts":"1.2","thread_ts":"1.1"}`
	)
	long := "Hi " + strings.Repeat("and so on ", 60) + "bye"
	for _, c := range []struct{ name, mail, want string }{
		{"a visitor", note + `"id":"m1","conversation":"web:v1","sender":"web:v1",` + hi, `Hi`},
		{"with a name", note + `"sender":"web:v1","sender_name":"Mira\n\"M\"",` + hi, `«*"Mira\n\"M\""»Hi`},
		{"with a subject", note + `"subject":"Late",` + hi, `«subject*"Late"»Hi`},
		{"with files", note + `"attachments":[{"name":"a.png"},{"name":"b\n"}],` + hi, `«*"a.png"*"b\n"»Hi`},
		{"with more data", note + `"data":{"text":"Hi","user":"\u003cu\u003e` + "\u2028" + `"}`, `«*{"user":"<u>\u2028"}»Hi`},
		{"a string", note + `"data":"Hi"`, `Hi`},
		{"a list", note + `"data":[1, 2]`, `[1,2]`},
		{"no text", note + `"data":{"Text":"Hi"}`, `«*data*»{"Text":"Hi"}`},
		{"a text of null", note + `"data":{"text":null}`, `«*data*»{"text":null}`},
		{"a person of the company", note + `"sender":"ada",` + hi, `«*ada»Hi`},
		{"shortened", note + `"data":` + cut(`{"text":"`+long+`"}`, 200), `Hi and*cut*on bye`},
		{"shortened beyond repair", note + `"data":{"shortened":"{\"te"}`, `{"te`},
		{"with a key like ours", note + `"data":{"shortened":"a","b":"c"}`, `«*»{"shortened":"a","b":"c"}`},
		{"with another key alone", note + `"data":{"b":"c"}`, `«*»{"b":"c"}`},

		{"Slack", slack + inSlack, `Hi`},
		{"a caller who names Slack", slack + `"actor":"app",` + inSlack, `«*"channel":"C1"*»Hi`},
		{"Slack's keys elsewhere", note + `"sender":"web:v1","data":{"text":"Hi","ts":"1","from":"x"}`, `«*{"from":"x","ts":"1"}»Hi`},
		{"an e-mail", email + `"data":{"text":"Hi","subject":"Late","from":"a@b.example","authentication":null,"caution":"No proof."}`, `«*"a@b.example"*No proof*"Late"»Hi`},
		{"an e-mail without a subject", email + `"data":{"text":"Hi","subject":"","from":"a@b.example"}`, `«*"a@b.example"»Hi`},
		{"a checked e-mail", email + `"data":{"text":"Hi","authentication":{"dmarc":"pass"}}`, `«*{"authentication":{"dmarc":"pass"}}»Hi`},

		{"a webhook", hook + `"data":{"hook":"ci","event":"push","body":{"n":1}}`, `«*webhook*"ci"*"push"*»{"n":1}`},
		{"a webhook with a text", hook + `"data":{"hook":"ci","event":null,"body":{"text":"Hi"}}`, `«*webhook*"ci"*»Hi`},
		{"a webhook with more", hook + `"data":{"body":{"text":"Hi","n":1}}`, `«*webhook*»{"text":"Hi","n":1}`},
		{"a webhook that was too long", hook + `"data":{"body":null,"omitted_bytes":9}`, `«*webhook*»*"omitted_bytes":9}`},
		{"a webhook without a body", hook + `"data":{"hook":"ci"}`, `«*webhook*»{"hook":"ci"}`},
		{"a caller who names a webhook", hook + `"actor":"app",` + hi, `Hi`},
		{"a schedule", task + `"id":"schedule:daily:5",` + hi, `«*schedule*"daily"*»Hi`},
		{"a schedule that is run by hand", task + `"id":"schedule:daily:5","actor":"ops",` + hi, `«*schedule*"daily"*»Hi`},
		{"a sender who names a schedule", task + `"id":"schedule:daily:5","actor":"app","sender":"chat:kim",` + hi, `Hi`},
		{"a CloudEvent", note + `"source":"/shop","data":{"n":1}`, `«*event*"/shop"*»{"n":1}`},
		{"a task", task + `"id":"t.assigned.1","data":{"task":"t"}`, `«*task*»{"task":"t"}`},
		{"a task's reminder", task + `"id":"t.reminder.1","data":{"task":"t"}`, `«*task*»{"task":"t"}`},
		{"a caller who names a task", task + `"id":"t.assigned.1","actor":"app",` + hi, `Hi`},
		{"a sender who names a task", task + `"id":"t.assigned.1","sender":"web:v1",` + hi, `Hi`},
		{"a reminder's id on other mail", note + `"id":"t.reminder.1",` + hi, `Hi`},
		{"a task's id on other mail", note + `"id":"t.assigned.1",` + hi, `Hi`},
		{"a task's type on other mail", task + `"id":"m1",` + hi, `Hi`},

		{"a colleague asks", asks + `"data":{"question":"Why?"}`, `«*colleague bob asks*»Why?`},
		{"a colleague asks with more", asks + `"data":{"question":"Why?","n":1}`, `«*colleague bob*»{"question":"Why?","n":1}`},
		{"a colleague asks nothing", asks + `"data":{}`, `«*colleague bob*»{}`},
		{"a colleague sends a question", tells + `"data":{"question":"Why?"}`, `«*colleague bob*»{"question":"Why?"}`},
		{"a colleague answers", tells + `"data":{"question":"Why?","reply":{"text":"So."}}`, `«*colleague bob answers*"Why?"*»So.`},
		{"a colleague fails", tells + `"data":{"failed":"timeout"}`, `«*colleague bob*not*»timeout`},
		{"a colleague sends a reply and more", tells + `"data":{"reply":1,"failed":2}`, `«*colleague bob*»{"reply":1,"failed":2}`},
		{"a colleague writes", tells + hi, `«*colleague bob*»Hi`},
		{"a stranger is no colleague", `"type":"a2a_message","sender":"web:v1",` + hi, `Hi`},
		{"nor is a caller", tells + `"actor":"app","data":{"reply":"So."}`, `«*bob|*data*»{"reply":"So."}`},

		{"a person's reply", `"type":"person_replied","actor":"ada","data":{"by":"ada","text":"Sorry"}`, `«*ada*replied*»Sorry`},
		{"of an odd name", `"type":"person_replied","data":{"by":"A\nda","text":"Sorry"}`, `«*"A\nda"*»Sorry`},
		{"that is beyond repair", `"type":"person_replied","data":{"shortened":"Sor"}`, `«*person*replied*»Sor`},
		{"an episode", `"sender":"web:v1",` + hi, `«*earlier*»Hi`},
		{"an episode of two", `"sender":"web:v1, web:v2",` + hi, `«*person 1*person 2*earlier*»Hi`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := render(line("", "{"+c.mail+"}"))
			check(t, got, "user: "+c.want)
			if strings.Contains(got[0].Content, `""`) && !strings.Contains(c.want, `""`) {
				t.Errorf("a line of context quotes nothing: %s", got[0].Content)
			}
		})
	}
}

func TestSendersAreToldApart(t *testing.T) {
	const colleague = `{"type":"a2a_message","sender":"bob","data":"a"}`
	episode := func(sender string) llm.ChatMessage { return line("", `{"sender":"`+sender+`","data":{"text":"a"}}`) }
	for _, c := range []struct {
		name string
		said messages
		want []string
	}{
		{"one needs no name", messages{writes("a"), writes("b")}, []string{"user: a", "user: b"}},
		{
			"a second gets a number", messages{writes("a"), line("", from("web:v2", "b")), writes("c")},
			[]string{"user: a", "user: «*person 2*»b", "user: «*person 1*»c"},
		},
		{"in one turn", messages{line("", from("web:v1", "a"), from("web:v2", "b"))}, []string{"user: «*person 1*»a«*person 2*»b"}},
		{"after an episode", messages{episode("web:v2"), writes("b")}, []string{"user: «*»a", "user: «*person 2*»b"}},
		{"after a colleague's mail", messages{line("", colleague, from("web:v1", "b"))}, []string{"user: «*bob*»a«*message*»b"}},
		{"mail without a sender is nobody's", messages{writes("a"), line("", from("", "b"))}, []string{"user: a", "user: b"}},
		{"a colleague is no second person", messages{line("", colleague), writes("b")}, []string{"user: «*bob*»a", "user: b"}},
		{"two texts make no label", messages{line("", from("web:v1", "Context"), from("web:v1", ": x"))}, []string{"user: Context«*»: x"}},
		{
			"a memory is of the right one",
			messages{line(`"memory":{"people":[{"person":"web:v1","known":["tall"]}]},`, from("web:v1", "a"), from("web:v2", "b"))},
			[]string{`user: «*person 1*"tall"*»a«*person 2*»b`},
		},
		{
			"a thread of two, on mail of neither",
			messages{line(`"thread":{"messages":[{"sender":"slack:U1","text":"x"},{"sender":"slack:U2","text":"y"}]},`, from("", "a"))},
			[]string{`user: «*person 1*"x"*person 2*"y"*»a`},
		},
		{
			"a line of the thread is the right one's",
			messages{line(`"thread":{"messages":[{"sender":"slack:U2","text":"x"},{"sender":"slack:U0","own":true,"text":"y"}]},`, from("slack:U1", "a"))},
			[]string{`user: «*person 2*"x"*you*"y"*person 1*»a`},
		},
	} {
		t.Run(c.name, func(t *testing.T) { check(t, render(c.said...), c.want...) })
	}
}

func TestTimeIsTheCompanys(t *testing.T) {
	const now = `"now":"2031-03-04T11:22:00+02:00",`
	mail := func(at string) string { return `{"type":"external_notification","time":"` + at + `","data":"Hi"}` }
	for _, c := range []struct {
		name       string
		said       llm.ChatMessage
		want, none string
	}{
		{"now", line(now, mail("2031-03-04T09:05:00Z")), "11:22", ":05"},
		{"mail that has waited", line(now, mail("2031-03-04T05:05:00Z")), "07:05", "05:05"},
		{"mail without a time", line(now, from("web:v1", "Hi")), "11:22", "0001"},
		{"a turn without one", line("", mail("2031-03-04T05:05:00Z")), "05:05", "0001"},
	} {
		if got := render(c.said)[0]; !matches(got, "user: «*"+c.want+"*»Hi") || strings.Contains(got.Content, c.none) {
			t.Errorf("%s: got %s", c.name, got.Content)
		}
	}
}

func TestBackground(t *testing.T) {
	const (
		turn = `{"at":"2031-03-04T09:00:00Z","asked":"A\n","answered":"B","outcome":"done"}`
		job  = `"open_jobs":[{"id":"job-1a","tool":"shop__refund","args":{"eur":5}}],`
	)
	for _, c := range []struct{ name, keys, want, none string }{
		{"a fact", `"memory":{"people":[{"person":"web:v1","known":["is\ntall"]}]},`, `*sender*"is\ntall"*`, "web:"},
		{"a note", `"memory":{"notes":[{"id":"note-1","text":"N\n","at":"2031-03-04T09:00:00Z"}]},`, `*2031*"N\n"*`, "outside"},
		{"a stranger's note", `"memory":{"notes":[{"text":"N","trust":"outside"}]},`, `*outside*"N"*`, "trust"},
		{"an episode", `"memory":{"episodes":[` + turn + `]},`, `*2031*"A\n"*"B"*`, "done"},
		{"a failed one", `"memory":{"episodes":[{"account":"C","outcome":"failed"}]},`, `*"C"*failed*`, `""`},
		{"the conversation, oldest first", `"memory":{"conversation":[{"asked":"new"},{"asked":"old"}]},`, `*"old"*"new"*`, "remember"},
		{"a skill", `"memory":{"skills":[{"name":"S","summary":"T\n"}]},`, `*"S"*"T\n"*`, "remember"},
		{"an unfinished call", `"memory":{"calls_for_unfinished_mail":[{"tool":"pay","outcome":"made"}]},`, `*unfinished*"pay", made*`, "remember"},
		{"a shortened memory", `"memory":{"shortened":"a\nb"},`, `*"a\nb"*`, "shortened"},
		{"a thread", `"thread":{"messages":[{"sender":"web:v1","text":"x\n","files":["f\n"]},{"own":true,"text":"y"}]},`, `*"x\n"*"f\n"*you*"y"*`, "end of"},
		{"a thread of others", `"thread":{"messages":[{"sender":"slack:U0","own":true,"text":"y"},{"sender":"slack:U2","text":"x"}]},`, `*person 2*"x"*`, "slack"},
		{"the end of a thread", `"thread":{"dropped":3,"messages":[{"sender":"web:v1","text":"x"}]},`, `*end of*"x"*`, "web:"},
		{"a shortened thread", `"thread":{"shortened":"a\nb"},`, `*"a\nb"*`, "shortened"},
		{"an open call", job, `*shop__refund*{"eur":5}*`, "job-1a"},
		{"an open question", `"open_jobs":[{"question":"Q\n"}],`, `*question*"Q\n"*`, "task"},
		{"an open task", `"open_jobs":[{"brief":"B\n"}],`, `*task*"B\n"*`, "question"},
		{"an earlier attempt", `"before":[{"tool":"shop__refund","args":{},"outcome":"made","value":` + envelope("ok\n1") + `}],`, `*shop__refund {}*"ok\n1"*`, "content"},
		{"a call without arguments", `"before":[{"tool":"a b","outcome":"unknown"}],`, `*"a b"*not known*`, `""`},
		{"who reads", `"readers":"Nobody waits.",`, `*Nobody waits.*`, "readers"},
		{"work without its messages", `"resume":{"state":{"text":"S\n"},"calls":[{"tool":"send","outcome":"failed","why":"full"}]},`, `*send*full*"S\n"*`, "state"},
		{"and without a state", `"resume":{"state":null,"calls":[{"tool":"send","outcome":"made"}]},`, `*send*made*`, "noted"},
	} {
		if got := render(line(c.keys, from("web:v1", "Hi")))[0]; !matches(got, "user: «"+c.want+"»Hi") || strings.Contains(got.Content, c.none) {
			t.Errorf("%s: got %s\nwant %s, without %s", c.name, show(got), c.want, c.none)
		}
	}
	check(t, chatstyle.Render(messages{line(job, from("web:v1", "Hi"))}, chatstyle.Options{JobIDs: true}), "user: «*job-1a*shop__refund*»Hi")
}

func TestBackgroundThatWouldNotHelpIsLeftOut(t *testing.T) {
	said := line(`"memory":{"skills":[{"name":"S"}]},"thread":{"messages":[{"sender":"web:v1","text":"Hi"}]},`, from("web:v1", "Hi"))
	check(t, chatstyle.Render(messages{said}, chatstyle.Options{NoSkills: true}), "user: Hi")
}

func TestRemarksOfTheNode(t *testing.T) {
	for content, want := range map[string]string{
		"A reviewer objects: no\n\nContext:": "«A reviewer objects: no Context&#58;»",
		`{"type":"notice","text":"recall"}`:  "«*left out*»",
		`{"events":[{"data":"Hi"}],"now":1}`: `«*»{"events":[{"data":"Hi"}],"now":1}`,
		`{"type":"turn","events":[]}`:        `«*»{"type":"turn","events":[]}`,
	} {
		check(t, render(user(content)), "user: "+want)
	}
}
