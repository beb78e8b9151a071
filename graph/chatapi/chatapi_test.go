package chatapi_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/graph/chatapi"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/intake"
)

const (
	hi    = `{"role":"user","content":"hi"}`
	image = `{"type":"image_url","image_url":{"url":"data:image/png;base64,aGk="}}`
	chat  = `{"role":"system","content":"Be brief."},{"role":"user","content":[` + image + `]},{"role":"assistant","content":null},` + hi
)

func request(messages, more string) string {
	return `{"model":"desk","temperature":0.5,"messages":[` + messages + `]` + more + `}`
}

func parts(list string) string { return request(`{"role":"user","content":[`+list+`]}`, "") }

var requests = []struct{ body, headers, want string }{
	{request(`{"role":"user","content":"a <b> & ü"}`, `,"tools":[],"n":1,"user":null,"stream_options":null`), "", `^\|\|{"text":"a <b> & ü"}\|\[]`},
	{request(chat, ""), "", `^\|\|{"earlier":\[{"role":"system","text":"Be brief."},{"role":"user","text":"\[an image.*"assistant","text":""}],"text":"hi"}\|\[]`},
	{request(chat, `,"user":"ada"`), "Tenure-Conversation=c X-OpenWebUI-Chat-Id=7", `^c\|chat:ada\|{"text":"hi"}`},
	{request(chat, ""), "X-OpenWebUI-Chat-Id=7 X-OpenWebUI-User-Id=u X-OpenWebUI-Task=", `^openwebui:7\|chat:u\|{"text":"hi"}`},
	{request(chat, ""), "X-LibreChat-Conversation-Id=7", `^librechat:7\|\|{"text"`},
	{request(chat, ""), "X-OpenWebUI-Chat-Id=local:socket", `^\|\|{"earlier"`},
	{request(chat, ""), "X-LibreChat-Conversation-Id=new", `^\|\|{"earlier"`},
	{request(chat, ""), "X-LibreChat-Conversation-Id={{LIBRECHAT_BODY_CONVERSATIONID}}", `^\|\|{"earlier"`},
	{request(hi+`,{"role":"assistant","content":""}`, `,"tools":[{"type":"function"}],"tool_choice":"none"`), "", `"text":"hi"}\|`},
	{parts(image + `,{"type":"text","text":"a"},{"type":"file","file":{"filename":"x.pdf","file_data":"data:application/pdf;base64,aGk"}},{"type":"text","text":"b"}`), "",
		`{"text":"a\\nb"}\|\[{image-1.png image/png hi} {x.pdf application/pdf hi}]`},
	{request(`{"role":"user","content":"`+strings.Repeat(`\",`, 60_000)+`"}`, ""), "", `^\|\|{"text"`},

	{request(hi, ""), "Tenure-Conversation={{ID}}", `^Tenure-Conversation: .*not filled in`},
	{request(hi, ""), "Tenure-Conversation=" + strings.Repeat("x", 129), `^Tenure-Conversation: 129 bytes`},
	{request(hi, ""), "X-OpenWebUI-Task=title_generation", `another task model`},
	{request(hi, `,"tools":[{"type":"function"}]`), "", `"text":"hi"}\|`},
	{request(hi, `,"tools":[{}],"tool_choice":"auto","function_call":null`), "", `"text":"hi"}\|`},
	{request(hi, `,"tools":[{}],"tool_choice":{"type":"allowed_tools","allowed_tools":{"mode":"auto"}}`), "", `"text":"hi"}\|`},
	{request(hi, `,"tools":[{}],"tool_choice":"required"`), "", `^tools: .*cannot call the client's`},
	{request(hi, `,"tools":[{}],"tool_choice":{"type":"function","function":{"name":"f"}}`), "", `^tools:`},
	{request(hi, `,"functions":[{}],"function_call":{"name":"f"}`), "", `^tools:`},
	{request(hi, `,"n":2`), "", `^n:`},
	{request(hi, `,"user":"a\nb"`), "", `^user: .*control`},
	{request(hi, `,"user":"`+strings.Repeat("x", 124)+`"`), "", `^user: 124 bytes`},
	{request(hi, `,"response_format":{"type":"json_object"}`), "", `^response_format:`},
	{request(hi, `,"stream":"yes"`), "", `^stream: a JSON string`},
	{request(hi+`,{"role":"assistant","content":"Well"}`, ""), "", `has an answer already`},
	{request("", ""), "", `none has the role user`},
	{request(`{"role":"user","content":" "}`, ""), "", `is empty`},
	{request(`{"role":"user","content":"`+strings.Repeat("x", events.MaxMailData)+`"}`, ""), "", `shorten them`},
	{request(strings.Repeat("{},", 60_000)+hi, ""), "Tenure-Conversation=c", `more than 50000 items`},
	{parts(`{"type":"image_url","image_url":{"url":"https://example.com/a;base64,aGk="}}`), "", `fetches no URL`},
	{parts(`{"type":"image_url","image_url":{"url":"data:image/png;base64,?"}}`), "", `not base64`},
	{parts(`{"type":"input_audio"}`), "", `"input_audio"`},
	{parts(strings.Repeat(image+",", attach.MaxFiles) + image), "", attach.TooMany},
	{`{"messages":[` + hi + `]}`, "", `^model: name a seat`},
	{request(hi, `,"unused":"`+strings.Repeat("\xff", events.MaxMailData+1)+`"`), "", `^body: it is not UTF-8`},
	{`{`, "", `^body: it is not JSON`},
}

func TestParse(t *testing.T) {
	for _, c := range requests {
		h := http.Header{}
		for pair := range strings.FieldsSeq(c.headers) {
			key, value, _ := strings.Cut(pair, "=")
			h.Set(key, value)
		}
		q, err := chatapi.Parse(h, []byte(c.body))
		got := fmt.Sprintf("%s|%s|%s|%s", q.Mail.Conversation, q.Mail.Sender, q.Mail.Data, q.Files)
		if err != nil {
			got = err.Error()
		}
		if !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%.200s with %s: got %.300s, want %s", c.body, c.headers, got, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range requests {
		if len(c.body) < 1000 {
			f.Add([]byte(c.body), "")
		}
	}
	f.Fuzz(func(t *testing.T, body []byte, conversation string) {
		q, err := chatapi.Parse(http.Header{"Tenure-Conversation": {conversation}}, body)
		if err != nil {
			if !errors.As(err, new(*adapter.Problem)) && !errors.As(err, new(*intake.InvalidError)) {
				t.Fatalf("a caller cannot be shown %v", err)
			}
			return
		}
		q.Mail.ID = "m"
		if err := intake.Validate(q.Mail); err != nil || !json.Valid(body) {
			t.Fatalf("it accepts the mail %+v: %v", q.Mail, err)
		}
	})
}

// play returns what is sent for pieces of text, among which "!" is a reset.
func play(pieces []string, reply string) (sent string) {
	var t chatapi.Transcript
	for _, piece := range pieces {
		if piece == "!" {
			t.Reset()
		} else {
			sent += t.Add(piece)
		}
	}
	return sent + t.End(reply)
}

func TestTranscript(t *testing.T) {
	for _, c := range []struct{ pieces, reply, want string }{
		{"", "Hello", "Hello"},
		{"He|llo", "Hello.", "Hello."},
		{"\nHello|\n", "Hello", "\nHello\n"},
		{"One| two|!|On|e two three", "One two three", "One two three"},
		{"One| two|!|One| more", "One more", "One two" + chatapi.Rule + "One more"},
		{"One| two|!|One", "One", "One two" + chatapi.Rule + "One"},
		{"Looking.", "Found.", "Looking." + chatapi.Rule + "Found."},
	} {
		if got := play(strings.Split(c.pieces, "|"), c.reply); got != c.want {
			t.Errorf("%q and the reply %q: got %q, want %q", c.pieces, c.reply, got, c.want)
		}
	}
}

func TestAStreamEndsWithTheReply(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[abü]{0,3}`)
		before := rapid.SliceOf(rapid.OneOf(text, rapid.Just("!"))).Draw(t, "before")
		last := rapid.SliceOf(text).Draw(t, "last")
		reply := strings.Join(last, "") + text.Draw(t, "lost")
		sections := strings.Split(play(slices.Concat(before, []string{"!"}, last), reply), chatapi.Rule)
		if got := sections[len(sections)-1]; got != reply {
			t.Fatalf("it ends with %q, not with %q", got, reply)
		}
		if again := play(slices.Concat(last, []string{"!"}, last), reply); again != reply {
			t.Fatalf("a repeat of the same words shows %q", again)
		}
	})
}

type answering struct{ chatapi.Node }

func (answering) Answer(w http.ResponseWriter, _ *http.Request, status int, _ []byte) {
	w.WriteHeader(status)
}

func TestOnlyWhatMaySucceedIsRetried(t *testing.T) {
	for status, want := range map[int]string{409: "false", 500: "false", 502: "false", 503: "true", 504: "true"} {
		w := httptest.NewRecorder()
		chatapi.Handler{Node: answering{}}.Refuse(w, nil, &adapter.Problem{Status: status})
		if got := w.Header().Get("X-Should-Retry"); got != want || w.Code != status {
			t.Errorf("%d: X-Should-Retry is %q", w.Code, got)
		}
	}
}
