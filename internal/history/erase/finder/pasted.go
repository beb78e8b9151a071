package finder

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	// ofOtherChannel matches a sender such as web:shop:user:ada@example.org, or the handle @ada:example.org.
	ofOtherChannel = lazy.Regexp(`^([^\s"<(\[,;]*:\S|@[^.\s]*(@|$))`)
	// exactSender matches a sender such as email:ada@example.org. However odd the address is, mail can have it.
	exactSender = lazy.Regexp(`^email:[^\s\pZ\pC"(),:;<>@\[\\\]]+@[^\s\pZ\pC"(),:;<>@\[\\\]]+$`)
	mailScheme  = lazy.Regexp(`(?i)^(email|from):`)
	mailtoLink  = lazy.Regexp(`(?i)mailto:([^\s?<>()"]*)[^\s<>()"]*`)
	mailAddress = lazy.Regexp(`[^\pZ\pC"“”(),:;<>@\[\]]*@[^\pZ\pC"“”(),:;<>@\[\]]*`)
)

// PastedSender returns the e-mail address in what a person has copied, such as "Ada <ada@example.org>,". Other senders lose only a
// comma at their end. No error quotes the text.
func PastedSender(text string) (string, error) {
	text = strings.TrimRight(strings.TrimSpace(text), ",;")
	if exactSender.MatchString(text) {
		if trimmed := "email:" + withoutPunctuation(strings.TrimPrefix(text, "email:")); exactSender.MatchString(trimmed) {
			text = trimmed
		}
		return strings.ToLower(text), nil
	}

	bare := mailtoLink.ReplaceAllStringFunc(mailScheme.ReplaceAllString(text, ""), addressOfLink)
	if ofOtherChannel.MatchString(bare) {
		return text, nil
	}

	addresses := addressesIn(strings.ReplaceAll(bare, "[.]", ".")) // notices write a dot so
	if len(addresses) == 0 {
		return text, nil
	}
	if len(addresses) > 1 {
		return "", errors.New("it has several e-mail addresses; name one at a time")
	}

	user, domain, _ := strings.Cut(addresses[0], "@")
	if user == "" || user == "*" || domain == "" || strings.Contains(domain, "*") {
		return "", errors.New("it is only a part of an e-mail address; write the whole of one, such as ada@example.org")
	}

	return addresses[0], nil
}

func addressOfLink(link string) string {
	escaped := mailtoLink.FindStringSubmatch(link)[1]
	if address, err := url.PathUnescape(escaped); err == nil {
		return address
	}
	return escaped
}

// addressesIn returns each word with an @ once, in lower case and without the punctuation around it.
func addressesIn(text string) []string {
	found := mailAddress.FindAllString(strings.ToLower(text), -1)
	for i, address := range found {
		found[i] = withoutPunctuation(address)
	}
	slices.Sort(found)

	return slices.Compact(found)
}

// withoutPunctuation removes the end of a sentence, and quotes around an address.
func withoutPunctuation(address string) string {
	const quotes = "'`“”‘’«»"

	address = strings.TrimRight(address, ".!?")
	if strings.TrimRight(address, quotes) != address { // an address may begin with a quote, but not end with one
		return strings.TrimRight(strings.Trim(address, quotes), ".!?")
	}
	return address
}

// Spellings returns the names under which a sender may have been blocked. The first is the one for a new block. A domain such as
// müller.example is also written xn--mller-kva.example.
func Spellings(sender string) []string {
	address, err := PastedSender(sender)
	if err != nil {
		return []string{sender}
	}

	address = canonical(address)
	all := []string{address}
	if user, domain, isMail := strings.Cut(address, "@"); isMail && !ofOtherChannel.MatchString(address) {
		for _, convert := range []func(string) (string, error){idna.Lookup.ToASCII, idna.Lookup.ToUnicode} {
			if other, err := convert(domain); err == nil {
				all = append(all, user+"@"+other)
			}
		}
	}

	return slices.Compact(append(all, canonical(sender)))
}
