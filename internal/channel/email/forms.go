package email

import (
	"net/mail"
	"slices"

	"github.com/emersion/go-message/textproto"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// Why the message of a form is not answered. They appear in the node's log.
const (
	skipForgedForm = "form_forged"
	skipNoCustomer = "form_without_customer"
)

// A form is the company's own sender that has written for a customer.
type form struct {
	Address        string   `json:"address"`
	Authentication *Verdict `json:"authentication"`
}

// forAccount returns the heading as an account reads it. The message of one of its forms becomes the customer's, so that
// everything that goes by From goes by her address. The server's verdict stays with the form.
func (h Heading) forAccount(a *company.EmailAccount) Heading {
	h.recipients = h.recipients.seenBy(a.Address)
	if !a.IsForm(h.From) || h.report || ownID.MatchString(h.id) {
		return h
	}
	customers := slices.DeleteFunc(slices.Clone(h.replyTo), func(c mail.Address) bool {
		return c.Address == a.Address || c.Address == h.From || slices.Contains(a.Forms, c.Address)
	})
	switch {
	case len(customers) == 0 && !slices.Contains(a.Forms, h.From): // only its domain is listed, where people write too
	case len(customers) == 0 && h.Automatic == skipBounce:
	case h.Verdict != nil && h.Verdict.DMARC == "fail":
		h.Automatic = skipForgedForm
	case len(customers) != 1:
		h.Automatic = skipNoCustomer
	default:
		h.form, h.Verdict = &form{h.From, h.Verdict}, nil
		h.From, h.Name = customers[0].Address, customers[0].Name
		h.Key = digest(h.From, h.Key)
		h.Automatic = automatic(textproto.Header{}, h.From, "") // the marks in the header are the form's
	}
	return h
}
