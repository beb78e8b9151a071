package chatapi

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/intake"
)

// Request is a request for a chat completion, as a seat gets it.
type Request struct {
	Mail        events.Mail // without an id
	Files       []adapter.Upload
	Stream      bool
	StreamUsage bool
	// Unnamed says that the request has a field for its user or its chat, but none that names one.
	Unnamed bool
}

// wireRequest has the fields that matter. Others, such as temperature, are the seat's own business.
type wireRequest struct {
	Model         string        `json:"model"`
	Messages      []wireMessage `json:"messages"`
	Stream        bool          `json:"stream"`
	StreamOptions struct {
		IncludeUsage bool `json:"include_usage"`
	} `json:"stream_options"`
	Tools          []struct{}      `json:"tools"`
	Functions      []struct{}      `json:"functions"`
	ToolChoice     json.RawMessage `json:"tool_choice"`
	FunctionCall   json.RawMessage `json:"function_call"` // the older name of tool_choice
	N              int             `json:"n"`
	ResponseFormat struct {
		Type string `json:"type"`
	} `json:"response_format"`
	User             optional `json:"user"`
	SafetyIdentifier optional `json:"safety_identifier"`
}

// optional is a string that tells whether it was sent, even as "" or null.
type optional struct {
	text string
	sent bool
}

func (o *optional) UnmarshalJSON(data []byte) error {
	o.sent = true
	return json.Unmarshal(data, &o.text)
}

type wireMessage struct {
	Role    string  `json:"role"`
	Content content `json:"content"`
}

type part struct {
	Type     string `json:"type"`
	Text     string `json:"text"`
	ImageURL struct {
		URL string `json:"url"`
	} `json:"image_url"`
	File struct {
		Name string `json:"filename"`
		Data string `json:"file_data"`
	} `json:"file"`
}

// maxItems bounds the objects and arrays of a request: "{}," takes a hundred bytes once it is decoded.
const maxItems = 50_000

// content is a text, or a list of parts.
type content []part

// UnmarshalJSON implements json.Unmarshaler.
func (c *content) UnmarshalJSON(data []byte) error {
	if data[0] != '"' {
		return json.Unmarshal(data, (*[]part)(c))
	}
	*c = content{{Type: "text"}}
	return json.Unmarshal(data, &(*c)[0].Text)
}

// text joins the texts. If marks is set, it notes where other parts were.
func (c content) text(marks bool) string {
	var lines []string
	for _, p := range c {
		if p.Type == "text" {
			lines = append(lines, p.Text)
		} else if marks {
			lines = append(lines, "[an image or file that is left out here]")
		}
	}
	return strings.Join(lines, "\n")
}

// mailData is what the agent reads.
type mailData struct {
	Earlier []earlier `json:"earlier,omitempty"`
	Text    string    `json:"text"`
}

type earlier struct {
	Role string `json:"role"`
	Text string `json:"text"`
}

func bad(field, format string, args ...any) *adapter.Problem {
	return &adapter.Problem{Status: http.StatusBadRequest, Code: "invalid_value", Field: field, Message: field + ": " + fmt.Sprintf(format, args...)}
}

func unsupported(field, why string) error {
	p := bad(field, "%s", why)
	p.Code = "unsupported_parameter"
	return p
}

// Parse reads a request. It fails with an *adapter.Problem or an *intake.InvalidError.
func Parse(h http.Header, body []byte) (Request, error) {
	var w wireRequest
	if items(body) > maxItems {
		return Request{}, bad("messages", "the request has more than %d items; send fewer messages", maxItems)
	}
	// The decoder makes three bytes of each that is not UTF-8, in a buffer that it doubles as it goes.
	if !utf8.Valid(body) && len(body)-len(bytes.ToValidUTF8(body, nil)) > events.MaxMailData {
		return Request{}, bad("body", "it is not UTF-8; send it in that encoding")
	}
	if err := json.Unmarshal(body, &w); err != nil {
		if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return Request{}, bad(cmp.Or(e.Field, "body"), "a JSON %s does not belong here", e.Value)
		}
		return Request{}, bad("body", "it is not JSON: %v", err)
	}
	last, err := w.check(h)
	if err != nil {
		return Request{}, err
	}
	q := Request{Mail: events.Mail{Handle: w.Model, Type: events.TaskAssigned}, Stream: w.Stream, StreamUsage: w.StreamOptions.IncludeUsage}
	if q.Mail.Conversation, err = conversationOf(h); err != nil {
		return Request{}, err
	}
	if user := cmp.Or(h.Get(headerUser), w.SafetyIdentifier.text, w.User.text); user != "" {
		if q.Mail.Sender, err = intake.ChatUser("user", user); err != nil {
			return Request{}, err
		}
	}
	q.Unnamed = q.Mail.Sender+q.Mail.Conversation == "" && w.hasKeyField(h)

	if q.Files, err = w.Messages[last].Content.files(); err != nil {
		return Request{}, err
	}
	data := mailData{Text: w.Messages[last].Content.text(false)}
	if strings.TrimSpace(data.Text) == "" && len(q.Files) == 0 {
		return Request{}, bad("messages", "the last user message is empty")
	}
	for i, m := range w.Messages {
		if q.Mail.Conversation == "" && i != last { // else the seat has its own history
			data.Earlier = append(data.Earlier, earlier{m.Role, m.Content.text(true)})
		}
	}
	if q.Mail.Data = adapter.JSON(data); len(q.Mail.Data) > events.MaxMailData {
		p := bad("messages", "they have %d bytes of text, and mail may have %d; shorten them, or name a conversation with the header Tenure-Conversation", len(q.Mail.Data), events.MaxMailData)
		p.Code = "context_length_exceeded"
		return Request{}, p
	}
	return q, nil
}

// The headers that name a request's user or chat.
const (
	headerUser         = "X-OpenWebUI-User-Id"
	headerConversation = "Tenure-Conversation"
	headerOpenWebUI    = "X-OpenWebUI-Chat-Id"
	headerLibreChat    = "X-LibreChat-Conversation-Id"
)

// hasKeyField reports whether the request has a field for its user or its chat.
func (w wireRequest) hasKeyField(h http.Header) bool {
	sent := func(header string) bool { return len(h.Values(header)) > 0 }
	return w.User.sent || w.SafetyIdentifier.sent || slices.ContainsFunc([]string{headerUser, headerConversation, headerOpenWebUI, headerLibreChat}, sent)
}

// items counts the commas outside the strings of some JSON.
func items(body []byte) (n int) {
	for i, quoted := 0, false; i < len(body); i++ {
		switch c := body[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == ',' && !quoted:
			n++
		}
	}
	return n
}

// check refuses what a seat cannot do, and returns the index of the message that is to be sent.
func (w wireRequest) check(h http.Header) (last int, err error) {
	last = -1
	for i, m := range w.Messages {
		if m.Role == "user" {
			last = i
		}
	}
	answered := slices.ContainsFunc(w.Messages[last+1:], func(m wireMessage) bool {
		return m.Role != "system" && m.Role != "developer" && m.Content.text(true) != ""
	})
	switch task := h.Get("X-OpenWebUI-Task"); {
	case task != "" && !intake.IsPlaceholder(task):
		err = unsupported("X-OpenWebUI-Task", "a seat does not make the front end's titles, tags or suggestions; choose another task model")
	case w.Model == "":
		err = bad("model", "name a seat; GET /v1/models lists them")
	case len(w.Tools)+len(w.Functions) > 0 && (demandsCall(w.ToolChoice) || demandsCall(w.FunctionCall)):
		err = unsupported("tools", "a seat uses its own tools, and cannot call the client's; set tool_choice to auto, or leave it out")
	case w.N > 1:
		err = unsupported("n", "a seat gives one reply")
	case w.ResponseFormat.Type != "" && w.ResponseFormat.Type != "text":
		err = unsupported("response_format", "a seat cannot be held to a format; ask for it in the message")
	case last < 0:
		err = bad("messages", "none has the role user")
	case answered:
		err = bad("messages", "the last user message has an answer already, and a seat cannot continue one; add a user message")
	}
	return last, err
}

// demandsCall reports whether a tool_choice rules out an answer in words. Front ends offer their tools to every model,
// and a model is free to use none.
func demandsCall(choice json.RawMessage) bool {
	var mode string
	var object struct {
		AllowedTools struct{ Mode string } `json:"allowed_tools"`
	}
	if len(choice) > 0 && json.Unmarshal(choice, &mode) != nil {
		return json.Unmarshal(choice, &object) != nil || object.AllowedTools.Mode != "auto"
	}
	return mode != "" && mode != "auto" && mode != "none"
}

// conversationOf returns the conversation that the headers name, or "". Ids that many chats share name none.
func conversationOf(h http.Header) (string, error) {
	if name := h.Get(headerConversation); intake.IsPlaceholder(name) {
		return "", bad(headerConversation, "the front end has not filled in %.60q, so all its chats would share one conversation", name)
	} else if name != "" {
		return name, intake.Key(headerConversation, name, intake.MaxText)
	}
	for _, front := range []struct{ header, prefix string }{{headerOpenWebUI, "openwebui:"}, {headerLibreChat, "librechat:"}} {
		id := h.Get(front.header)
		// The temporary chats of Open WebUI are "local", or are named for the browser's connection.
		if kind, _, _ := strings.Cut(id, ":"); !intake.IsPlaceholder(id) && !slices.Contains([]string{"", "local", "temporary", "new", "null", "undefined"}, kind) {
			return front.prefix + id, intake.Key(front.header, id, intake.MaxText-len(front.prefix))
		}
	}
	return "", nil
}

// files decodes the images and files of a message.
func (c content) files() (files []adapter.Upload, err error) {
	for _, p := range c {
		var f adapter.Upload
		switch p.Type {
		case "text":
			continue
		case "image_url":
			f, err = fromDataURL(p.ImageURL.URL)
			_, ext, _ := strings.Cut(f.Type, "/")
			f.Name = fmt.Sprintf("image-%d.%s", len(files)+1, cmp.Or(ext, "bin"))
		case "file":
			f, err = fromDataURL(p.File.Data)
			f.Name = p.File.Name
		default:
			err = unsupported("messages", fmt.Sprintf("a part has the type %.40q; send text, image_url or file", p.Type))
		}
		switch files = append(files, f); {
		case err != nil:
			return nil, err
		case len(files) > attach.MaxFiles:
			return nil, bad("messages", "%s", attach.TooMany)
		case len(f.Data) > attach.MaxBytes:
			return nil, bad("messages", "%s", attach.TooLarge)
		}
	}
	return files, nil
}

// fromDataURL decodes data:TYPE;base64,DATA. A node fetches no other URL, or callers could make it read its own network.
func fromDataURL(url string) (f adapter.Upload, err error) {
	rest, isData := strings.CutPrefix(url, "data:")
	about, encoded, found := strings.Cut(rest, ";base64,")
	if !isData || !found {
		return f, bad("messages", "send each image and file itself, as data:TYPE;base64,DATA; the node fetches no URL, and knows no file ids")
	}
	f.Type, _, _ = strings.Cut(about, ";")
	if f.Data, err = base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "=\r\n")); err != nil {
		return f, bad("messages", "an image or file is not base64: %v", err)
	}
	return f, nil
}
