package email_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/email"
)

// What customers write, and what the model answers.
const (
	whereIs  = "Where is my parcel?"
	wrapIt   = "Please wrap it."
	broken   = "My poster arrived torn." // with a photo
	lost     = "My poster never came."
	toFrance = "What does shipping to France cost?"
	aPerson  = "I want to talk to a person."
)

func shipped(name, parcel string) string { return fmt.Sprintf("Dear %s, it is in %s.", name, parcel) }
func wrapped(order string) string        { return fmt.Sprintf("We will wrap %s.", order) }
func postage(price string) string        { return fmt.Sprintf("Shipping costs %s.", price) }
func notToday(name string) string        { return fmt.Sprintf("Dear %s, please ask again tomorrow.", name) }
func refunded(name, order, outcome string) string {
	return fmt.Sprintf("Dear %s, the refund of %s is %s.", name, order, outcome)
}

// photo returns a picture in base64.
var photo = sync.OnceValue(func() string {
	picture := image.NewGray(image.Rect(0, 0, 640, 480))
	for i := range picture.Pix {
		picture.Pix[i] = byte(i * i >> 9)
	}
	var file bytes.Buffer
	png.Encode(&file, picture)
	return base64.StdEncoding.EncodeToString(file.Bytes())
})

// A shopper is a customer of the shop. She writes in its chat, or by e-mail if chat is nil.
type shopper struct {
	name, order string
	chat        *chat
	written     int
	want        []string // all that she should read, in order
}

func newShopper(n int) *shopper {
	return &shopper{name: fmt.Sprintf("customer%02d", n), order: fmt.Sprintf("A-%02d", n)}
}

// says returns her first message, which has the words, her order and her address.
func (c *shopper) says(words string) string {
	return fmt.Sprintf("%s It is order %s, and I am %s.", words, c.order, c.address())
}

func (c *shopper) address() string { return c.name + "@customers.example" }

func (c *shopper) messageID(n int) string { return fmt.Sprintf("<%s.%d@mail.example>", c.name, n) }

// letter returns her next e-mail, in the thread of her first.
func (c *shopper) letter(text string) string {
	c.written++
	head := fmt.Sprintf("From: %s <%s>\nTo: support@shop.example\nMessage-ID: %s\nSubject: Order %s of %[1]s\nMIME-Version: 1.0\n",
		c.name, c.address(), c.messageID(c.written), c.order)
	if c.written > 1 {
		head += fmt.Sprintf("In-Reply-To: %s\nReferences: %[1]s\n", c.messageID(1))
	}
	if strings.Contains(text, broken) {
		head += "Content-Type: multipart/mixed; boundary=part\n"
		text = fmt.Sprintf("--part\nContent-Type: text/plain\n\n%s\n--part\nContent-Type: image/png\n"+
			"Content-Disposition: attachment; filename=%s.png\nContent-Transfer-Encoding: base64\n\n", text, c.name)
		for line := range slices.Chunk([]byte(photo()), 76) {
			text += string(line) + "\n"
		}
		text += "--part--"
	}
	return strings.ReplaceAll(head+"\n"+text+"\n", "\n", "\r\n")
}

// inboxes returns the texts that Mailpit has for each address, oldest first. Like a mail program, it shows a Message-ID once.
func (s *site) inboxes() map[string][]string {
	s.replies() // fetches what is new
	var list struct{ Messages []struct{ ID string } }
	s.must(json.Unmarshal(s.get("messages?limit=1000"), &list))
	inboxes, shown := map[string][]string{}, map[string]bool{}
	for _, m := range slices.Backward(list.Messages) {
		r, known := s.fetched[m.ID]
		if !known {
			break // it has just come
		}
		if shown[r.Get("Message-Id")] {
			continue
		}
		shown[r.Get("Message-Id")] = true
		to, err := mail.ParseAddress(r.Get("To"))
		s.must(err)
		inboxes[to.Address] = append(inboxes[to.Address], email.ParseContent(email.Heading{}, []byte(r.raw)).Text)
	}
	return inboxes
}

// A chat is a visitor's window. Like the widget, it repeats what fails, and connects again.
type chat struct {
	url, token string

	mu    sync.Mutex // guards what follows
	shown []chatMessage
}

type chatMessage struct{ ID, From, By, Text string }

// request returns the body of the first response that is no passing failure.
func (c *chat) request(ctx context.Context, method, path, id, body string) (io.ReadCloser, error) {
	for {
		r, err := http.NewRequestWithContext(ctx, method, c.url+path, strings.NewReader(body))
		if err != nil {
			return nil, err
		}
		r.Header = http.Header{"Origin": {"https://www.shop.example"}, "Content-Type": {"application/json"}, "Idempotency-Key": {id}}
		if c.token != "" {
			r.Header.Set("Authorization", "Bearer "+c.token)
		}
		r.Close = true
		if response, err := http.DefaultClient.Do(r); err == nil {
			if response.StatusCode < 300 {
				return response.Body, nil
			}
			why, _ := io.ReadAll(response.Body)
			response.Body.Close()
			if response.StatusCode < 502 && response.Header.Get("Retry-After") == "" {
				return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, why)
			}
		}
		select {
		case <-time.After(500 * time.Millisecond):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (c *chat) open(ctx context.Context) error {
	body, err := c.request(ctx, http.MethodPost, "/visitor", "", "")
	if err != nil {
		return err
	}
	defer body.Close()
	var visitor struct{ Token string }
	err = json.NewDecoder(body).Decode(&visitor)
	c.token = visitor.Token
	return err
}

func (c *chat) send(ctx context.Context, id, text string) error {
	body, err := c.request(ctx, http.MethodPost, "/messages", id, fmt.Sprintf(`{"text":%q}`, text))
	if err != nil {
		return err
	}
	return body.Close()
}

// listen shows the messages of one connection, until it ends or has sent the event named until.
func (c *chat) listen(ctx context.Context, until string) error {
	body, err := c.request(ctx, http.MethodGet, "/events", "", "")
	if err != nil {
		return err
	}
	defer body.Close()
	var event string
	for lines := bufio.NewScanner(body); lines.Scan(); {
		field, value, _ := strings.Cut(lines.Text(), ": ")
		var m chatMessage
		switch {
		case field == "event":
			if event = value; event == until {
				return nil
			}
		case field == "data" && event == "message" && json.Unmarshal([]byte(value), &m) == nil:
			c.mu.Lock()
			if !slices.Contains(c.shown, m) {
				c.shown = append(c.shown, m)
			}
			c.mu.Unlock()
		}
	}
	return nil
}

// writtenBy returns the texts that the window shows under a person's name.
func (c *chat) writtenBy(name string) (texts []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.shown {
		if m.By == name {
			texts = append(texts, m.Text)
		}
	}
	return texts
}

// received returns the texts that the shop has written.
func (c *chat) received() (texts []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.shown {
		if m.From != "visitor" {
			texts = append(texts, m.Text)
		}
	}
	return texts
}
