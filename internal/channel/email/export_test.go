package email

import (
	"errors"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// WithoutRecipient returns a server's refusal of a message as it is logged.
func WithoutRecipient(response error, to, subject string) error {
	return withoutRecipient(refused(response), route{to: to, subject: subject})
}

// ComposeReply returns the message that a reply address leads to.
func ComposeReply(address, text string) ([]byte, error) {
	r, ok := parseRoute(address)
	if !ok {
		return nil, errors.New("not a reply address")
	}
	raw, _, err := compose(&company.EmailAccount{Address: "support@shop.example"}, r, "key", rendering{plain: text, html: text}, time.Unix(1, 0))
	return raw, err
}
