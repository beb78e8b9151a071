package slack

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Direct is the channel of cards to one member, whose address is slack:USER. No router has it, so no mail can name it
// as its reply address. The id of a message is its Address.
type Direct struct {
	channel.Defaults

	API *WebAPI
}

// Traits implements channel.Channel.
func (d Direct) Traits() channel.Traits {
	t := d.API.Traits()
	t.Advice = "check the person's slack_user, and that the app of notices_from has the scopes of `tenure slack manifest`"
	return t
}

// Audience implements channel.Channel.
func (Direct) Audience(company.Role, string) string { return directAudience }

// Pace implements channel.Channel.
func (Direct) Pace(to string) (string, time.Duration) { return to, postInterval }

// open returns the app's conversation with the member. No error is permanent: an operator has a day to add the scope.
func (d Direct) open(ctx context.Context, p channel.Post) (_ bot, in Address, err error) {
	b, err := d.API.bot(ctx, p.Role.Slack.Token)
	if err != nil {
		return b, in, channel.NotSent(err)
	}
	var opened struct{ Channel struct{ ID string } }
	err = b.call(ctx, "conversations.open", url.Values{"users": {strings.TrimPrefix(p.To, "slack:")}}, &opened)
	if in.Channel = opened.Channel.ID; err == nil && !in.isDirect() {
		err = errors.New("the response has no direct conversation")
	}
	if err != nil {
		err = fmt.Errorf("conversations.open, which needs the scope im:write: %w", err)
	}

	return b, in, channel.RetryAfter(channel.NotSent(withStatus(err)), retryAfter(err))
}

// Send implements channel.Channel.
func (d Direct) Send(ctx context.Context, p channel.Post) (string, error) {
	b, at, err := d.open(ctx, p)
	if err != nil {
		return "", err
	}
	var posted struct{ TS string }
	form := cardForm(at, p)
	form.Set("unfurl_links", "false")
	form.Set("unfurl_media", "false")
	if err := b.call(ctx, "chat.postMessage", form, &posted); err != nil {
		return "", classify(err)
	}
	at.TS = posted.TS
	return at.String(), nil
}

// Find implements channel.Channel.
func (d Direct) Find(ctx context.Context, p channel.Post) (string, error) {
	b, at, err := d.open(ctx, p)
	if err != nil {
		return "", err
	}
	p.To = at.String()
	if at.TS, err = b.search(ctx, p, p.Since.Add(-clockMargin)); at.TS == "" {
		return "", classify(err)
	}
	return at.String(), nil
}

// Edit replaces a message with p. gone reports that a retry would fail too, as when the message was deleted.
func (d Direct) Edit(ctx context.Context, message string, p channel.Post) (gone bool, _ error) {
	b, err := d.API.bot(ctx, p.Role.Slack.Token)
	if err == nil {
		at, _ := ParseAddress(message)
		form := cardForm(at, p)
		form.Set("ts", at.TS)
		err = b.call(ctx, "chat.update", form, nil)
	}
	return permanent(err) && !refusesToken(err), err
}

func cardForm(at Address, p channel.Post) url.Values {
	metadata := object{"event_type": replyEventType, "event_payload": object{"id": p.ID, "kind": p.Label()}}
	return url.Values{
		"channel": {at.Channel}, "text": {escape(quiet(prefix(p.Card.Title, maxFallback)))}, "mrkdwn": {"false"}, "parse": {"none"},
		"blocks": {string(hook.Marshal(blocksOf(*p.Card)))}, "metadata": {string(hook.Marshal(metadata))},
	}
}

// blocksOf puts all text but our own links into the text elements of rich text, the one place where Slack reads no markup, mention,
// emoji or link. A section takes at most three blocks.
func blocksOf(card channel.Card) (blocks []object) {
	for i, s := range card.Sections {
		if i > 0 {
			blocks = append(blocks, object{"type": "divider"})
		}
		blocks = append(blocks, object{"type": "rich_text", "elements": richText(s)})
		var buttons []object
		for _, b := range s.Buttons {
			button := object{"type": "button", "action_id": b.Verb, "text": label(b.Label)}
			if style := buttonStyles[b.Verb]; style != "" {
				button["style"] = style
			}
			buttons = append(buttons, button)
		}
		if s.Prompt != "" {
			box := object{"type": "plain_text_input", "action_id": channel.VerbAnswer}
			blocks = append(blocks, object{"type": "input", "block_id": s.Ref, "dispatch_action": true, "label": label(s.Prompt), "element": box})
		} else if buttons != nil {
			blocks = append(blocks, object{"type": "actions", "block_id": s.Ref, "elements": buttons})
		}
	}
	return blocks
}

var buttonStyles = map[string]string{channel.VerbApprove: "primary", channel.VerbDeny: "danger"}

func label(text string) object { return object{"type": "plain_text", "text": text} }

func richText(s channel.Section) (parts []object) {
	plain := func(text string) object { return object{"type": "text", "text": cmp.Or(text, " ")} } // Slack refuses ""
	bold := func(text string) object { return object{"type": "text", "text": text, "style": object{"bold": true}} }
	add := func(kind string, elements ...object) {
		parts = append(parts, object{"type": kind, "elements": elements})
	}
	add("rich_text_section", bold(s.Heading))
	for _, f := range s.Fields {
		switch {
		case f.Label == "":
			add("rich_text_section", plain(f.Text))
		case f.Link:
			add("rich_text_section", bold(f.Label+": "), object{"type": "link", "url": f.Text})
		case f.Block:
			add("rich_text_section", bold(f.Label+":"))
			add("rich_text_preformatted", plain(f.Text))
		default:
			add("rich_text_section", bold(f.Label+": "), plain(f.Text))
		}
	}
	return parts
}

// interaction reads the form that Slack posts when somebody uses a block.
func interaction(body []byte) (payload []byte, ok bool) {
	encoded, ok := strings.CutPrefix(string(body), "payload=")
	if !ok {
		return nil, false
	}
	form, err := url.ParseQuery("payload=" + encoded)
	return []byte(form.Get("payload")), err == nil
}

// press accepts the use of a block once it has had its effect. If that fails, Slack shows the person a warning.
func (e *Events) press(handle string, payload []byte) (hook.Accepted, error) {
	var p object
	if json.Unmarshal(payload, &p) != nil {
		return hook.Accepted{}, errors.New("the payload is not JSON")
	}
	accepted, actions := hook.Ignored(), p.list("actions")
	if p.text("type") != "block_actions" || len(actions) != 1 || e.Pressed == nil {
		return accepted, nil
	}
	accepted.Response = struct{}{}
	accepted.Before = func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, eventTimeout)
		defer cancel()
		return e.Pressed(ctx, channel.Press{
			Seat: handle, Sender: "slack:" + p.child("user").text("id"),
			Ref: actions[0].text("block_id"), Verb: actions[0].text("action_id"), Text: actions[0].text("value"),
		})
	}
	return accepted, nil
}
