// Package hostlist reads the entries of a role's `network`, and decides which hosts and addresses they allow.
package hostlist

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// MaxEntries bounds a list. A local port costs a descriptor, and Linux passes at most 253 in one message.
const MaxEntries = 128

// localhost stands for the loopback addresses, whatever a resolver says.
const localhost = "localhost"

var loopback = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}

// A Target is a host and a port, in the one spelling that is checked and dialled. Exactly one of Name and Addr is set.
type Target struct {
	Name string     // in lower case, without a final dot
	Addr netip.Addr // has no zone, and is not IPv4-mapped
	Port uint16
}

// name has a last label that begins with a letter, because resolvers take 127.1 and 0x7f000001 for addresses.
var name = lazy.Regexp(`^([A-Za-z0-9_-]{1,63}\.)*[A-Za-z][A-Za-z0-9_-]{0,62}$`)

const maxName = 253

// ParseTarget reads HOST or HOST:PORT. Without a port, the target has the given one.
func ParseTarget(text string, port uint16) (Target, error) {
	host := text
	if h, p, err := net.SplitHostPort(text); err == nil {
		number, err := strconv.ParseUint(p, 10, 16)
		if err != nil || number == 0 {
			return Target{}, errors.New("its port is not a number from 1 to 65535")
		}
		host, port = h, uint16(number)
	} else if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
		host = text[1 : len(text)-1]
	}
	if addr, err := netip.ParseAddr(host); err == nil {
		if addr.Zone() != "" || addr.Unmap().IsUnspecified() || addr.IsMulticast() {
			return Target{}, errors.New("it is not the address of one host")
		}
		return Target{Addr: addr.Unmap(), Port: port}, nil
	}
	host = strings.TrimSuffix(host, ".")
	if len(host) > maxName || !name.MatchString(host) {
		return Target{}, errors.New("it is neither a host's name in ASCII nor an IP address")
	}
	return Target{Name: strings.ToLower(host), Port: port}, nil
}

// String returns HOST:PORT, or the host alone if the port is 0.
func (t Target) String() string {
	host := t.Name
	if t.Addr.IsValid() {
		host = t.Addr.String()
	}
	if t.Port == 0 {
		return host
	}
	return net.JoinHostPort(host, strconv.Itoa(int(t.Port)))
}

// Addrs returns the target's addresses if they need no resolver, else nil.
func (t Target) Addrs() []netip.Addr {
	switch {
	case t.Addr.IsValid():
		return []netip.Addr{t.Addr}
	case t.Name == localhost:
		return slices.Clone(loopback)
	}
	return nil
}

// An Entry allows a target. Port 0 stands for 80 and 443.
type Entry struct {
	Target
	Below bool // it allows the names below Name, at any depth, and not Name itself
}

// ParseEntry reads a target, or *.DOMAIN with or without a port.
func ParseEntry(text string) (Entry, error) {
	if strings.Contains(text, "/") {
		return Entry{}, errors.New("an entry has no scheme, path or range of addresses")
	}
	rest, below := strings.CutPrefix(text, "*.")
	t, err := ParseTarget(rest, 0)
	if strings.Contains(rest, "*") || below && t.Addr.IsValid() {
		return Entry{}, errors.New("* stands only for the beginning of a name, before a dot")
	}
	return Entry{t, below}, err
}

// String returns a text that ParseEntry reads as the same entry.
func (e Entry) String() string {
	if e.Below {
		return "*." + e.Target.String()
	}
	return e.Target.String()
}

func (e Entry) hasPort(port uint16) bool {
	return e.Port == port || e.Port == 0 && (port == 80 || port == 443)
}

// A List is all that a program may reach. The empty list allows nothing.
type List []Entry

// Parse reads entries.
func Parse(entries []string) (List, error) {
	var l List
	for _, text := range entries {
		e, err := ParseEntry(text)
		if err != nil {
			return nil, fmt.Errorf("network: %q: %w", text, err)
		}
		l = append(l, e)
	}
	return l, nil
}

// Allows reports whether the target is listed. The addresses of a name must also pass Reachable.
func (l List) Allows(t Target) bool {
	if addrs := t.Addrs(); addrs != nil {
		return slices.ContainsFunc(addrs, func(a netip.Addr) bool { return l.hasAddr(a, t.Port) })
	}
	return slices.ContainsFunc(l, func(e Entry) bool {
		if e.Below {
			return e.hasPort(t.Port) && strings.HasSuffix(t.Name, "."+e.Name)
		}
		return e.hasPort(t.Port) && t.Name == e.Name
	})
}

func (l List) hasAddr(a netip.Addr, port uint16) bool {
	return slices.ContainsFunc(l, func(e Entry) bool { return !e.Below && e.hasPort(port) && slices.Contains(e.Addrs(), a) })
}

// Reachable returns those addresses of an allowed target that may be dialled: the public ones that are not among this
// machine's own, and the ones that are listed with the port.
func (l List) Reachable(addrs []netip.Addr, port uint16, own []netip.Addr) (reachable []netip.Addr) {
	for _, a := range addrs {
		a = a.Unmap()
		if l.hasAddr(a, port) || public(a) && !slices.Contains(own, a) {
			reachable = append(reachable, a)
		}
	}
	return reachable
}

// LocalPorts returns the IPv4 loopback addresses that are listed with a port, each once.
func (l List) LocalPorts() (ports []netip.AddrPort) {
	for _, e := range l {
		for _, a := range e.Addrs() {
			at := netip.AddrPortFrom(a, e.Port)
			if !e.Below && a.Is4() && a.IsLoopback() && e.Port != 0 && !slices.Contains(ports, at) {
				ports = append(ports, at)
			}
		}
	}
	return ports
}
