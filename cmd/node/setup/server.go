package setup

import (
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const defaultPort = 8420

// The ports of a server, as offsets from the API's.
const (
	apiPort = iota
	clientPort
	routePort
)

// Server is a node that hosts a replica of the event log.
type Server struct {
	ID   string
	Host string // as the others reach it
	Port int    // of the API
}

// hostName does not match a name whose last label is a number: that is a mistyped address.
var hostName = lazy.Regexp(`^([a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?\.)*[0-9]*[a-z]([a-z0-9_-]{0,61}[a-z0-9])?$`)

// ParseServer parses ID=HOST[:PORT]. An IPv6 address needs brackets only before a port.
func ParseServer(text string) (Server, error) { return parseServer(text, defaultPort) }

func parseServer(text string, portIfNone int) (Server, error) {
	id, addr, ok := strings.Cut(text, "=")
	if !ok {
		return Server{}, exitcode.Usagef("%q is not ID=HOST[:PORT]; write one such as node-1=10.0.0.1", text)
	}
	s := Server{ID: strings.TrimSpace(id), Host: strings.ToLower(strings.TrimSpace(addr)), Port: portIfNone}
	if err := events.ValidHandle(s.ID); err != nil {
		return Server{}, exitcode.Usagef("the id in %q: %w", text, err)
	}
	if strings.Contains(s.Host, "/") {
		return Server{}, exitcode.Usagef("%q: write the host without a scheme or a path", text)
	}
	if host, port, err := net.SplitHostPort(s.Host); err == nil {
		if s.Port, err = strconv.Atoi(port); err != nil || s.Port < 1 || s.Port > 65535-routePort {
			return Server{}, exitcode.Usagef("%q: write a port from 1 to %d; the server also uses the next two", text, 65535-routePort)
		}
		s.Host = host
	} else if strings.HasPrefix(s.Host, "[") && strings.HasSuffix(s.Host, "]") {
		s.Host = s.Host[1 : len(s.Host)-1]
	}
	s.Host = strings.TrimSuffix(s.Host, ".")
	switch ip, err := netip.ParseAddr(s.Host); {
	case err == nil && !ip.Unmap().IsUnspecified() && !ip.IsMulticast() && ip.Zone() == "":
		s.Host = ip.Unmap().String()
	case len(s.Host) > 253 || !hostName.MatchString(s.Host):
		return Server{}, exitcode.Usagef("%q: write the host name or IP address at which the other servers reach this one", text)
	}
	return s, nil
}

func (s Server) String() string { return fmt.Sprintf("%s=%s", s.ID, s.addr(apiPort)) }

func (s Server) addr(offset int) string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port+offset)) }

// ip returns nil for a host name.
func (s Server) ip() net.IP {
	if s.Host == "localhost" {
		return net.IPv4(127, 0, 0, 1)
	}
	return net.ParseIP(s.Host)
}

func (s Server) sameHost(other Server) bool {
	return s.Host == other.Host || (s.ip() != nil && s.ip().Equal(other.ip()))
}

func (s Server) node(dir, scheme string) Node {
	return Node{ID: s.ID, Config: filepath.Join(dir, s.ID, nodeFile), API: scheme + s.addr(apiPort)}
}

// listen returns the address to bind. A public address may be translated, and a machine often resolves its own name
// to loopback, so for these it is every interface.
func (s Server) listen(offset int) string {
	host := "0.0.0.0"
	if ip := s.ip(); ip.IsLoopback() || ip.IsPrivate() {
		host = ip.String()
	}
	return net.JoinHostPort(host, strconv.Itoa(s.Port+offset))
}

// checkDistinct refuses servers that share an id or a port.
func checkDistinct(servers []Server) error {
	for i, b := range servers {
		for _, a := range servers[:i] {
			switch {
			case a.ID == b.ID:
				return exitcode.Usagef("two servers have the id %s; give each its own", a.ID)
			case a.sameHost(b) && max(a.Port-b.Port, b.Port-a.Port) <= routePort:
				return exitcode.Usagef("%s and %s overlap: each server uses its port and the next two", a, b)
			}
		}
	}
	return nil
}
