package email

import (
	"net/mail"
	"slices"
	"strings"
	"unicode"

	"github.com/emersion/go-message/textproto"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxAddresses is how many are read of To, of Cc, and of Reply-To.
const maxAddresses = 20

var (
	addressPattern = lazy.Regexp(`^[^\s\pZ\pC"(),:;<>@\[\\\]]+@[^\s\pZ\pC"(),:;<>@\[\\\]]+$`)
	// looseSender matches the unquoted commas and dots of real clients' names, but no second address.
	looseSender = lazy.Regexp(`^([^<>@]*)<([^<>]+)>$`)
	// looseAddress finds the addresses in a field that is malformed.
	looseAddress = lazy.Regexp(`[^\s"(),:;<>@]+@[^\s"(),:;<>@]+`)
)

// senderOf returns the address and name in From. With several, a server's verdict could be about another than ours.
func senderOf(fields textproto.Header) (address, name string) {
	values := fields.Values("From")
	if len(values) != 1 {
		return "", ""
	}

	from := validUTF8(values[0])
	if parsed, err := (&mail.AddressParser{WordDecoder: words}).Parse(from); err == nil {
		address, name = parsed.Address, parsed.Name
	} else if m := looseSender.FindStringSubmatch(from); m != nil {
		address, name = strings.TrimSpace(m[2]), strings.Trim(m[1], `" `)
	}
	if address = usable(address); address == "" {
		return "", ""
	}
	return address, oneLine(decodeWords(name), maxName)
}

// addressesIn returns the usable addresses in all fields of a name, each once, and reports whether it has left
// some out.
func addressesIn(fields textproto.Header, name string) (found []mail.Address, more bool) {
	for _, value := range fields.Values(name) {
		for _, a := range parseAddresses(validUTF8(value)) {
			address := usable(a.Address)
			if address == "" || slices.ContainsFunc(found, func(b mail.Address) bool { return b.Address == address }) {
				continue
			}
			if len(found) == maxAddresses {
				return found, true
			}
			found = append(found, mail.Address{Address: address, Name: oneLine(decodeWords(a.Name), maxName)})
		}
	}
	return found, false
}

// parseAddresses reads a list, also one with semicolons, or with names that nobody has quoted.
func parseAddresses(field string) []*mail.Address {
	list, err := (&mail.AddressParser{WordDecoder: words}).ParseList(field)
	if err == nil {
		return list
	}
	if m := looseSender.FindStringSubmatch(field); m != nil {
		return []*mail.Address{{Address: strings.TrimSpace(m[2]), Name: strings.Trim(m[1], `" `)}}
	}
	for _, address := range looseAddress.FindAllString(withoutComments(field), -1) {
		list = append(list, &mail.Address{Address: address})
	}
	return list
}

// usable returns an address in lower case, or "" if it is not safe in a header or a command.
func usable(address string) string {
	if len(address) > maxAddress || !addressPattern.MatchString(address) {
		return ""
	}
	// Addresses that differ only in bytes that are not UTF-8 would become one sender, with one memory.
	if strings.Contains(address, charsets.Replacement) {
		return ""
	}

	// Only ASCII is folded: the lower case of the Kelvin sign is k, which would be somebody else's address.
	return strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII {
			return r
		}
		return unicode.ToLower(r)
	}, address)
}
