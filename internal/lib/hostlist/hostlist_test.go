package hostlist_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/hostlist"
)

func list(t *testing.T, entries string) hostlist.List {
	t.Helper()
	l, err := hostlist.Parse(strings.Fields(entries))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

var badEntries = []string{
	"", "*", "*.", "a.*.com", "*a.com", "*.10.0.0.1", "https://a.com", "a.com/x", "10.0.0.0/8", "a.com:", "a.com:0", "a.com:65536", "a.com:+80",
	"a..com", ".a.com", "a.com..", "a b", "me@a.com", "bücher.de", "\u212a.com", "127.1", "2130706433", "0x7f000001", "010.0.0.1",
	"0.0.0.0", "[::]:80", "::ffff:0.0.0.0", "224.0.0.1", "[fe80::1%eth0]:80", strings.Repeat("a.", 127) + "com",
}

func TestBadEntriesAreRefused(t *testing.T) {
	for _, text := range badEntries {
		if l, err := hostlist.Parse([]string{text}); err == nil {
			t.Errorf("%q is read as %v", text, l)
		}
	}
}

func TestAllows(t *testing.T) {
	for _, c := range []struct{ entries, allowed, refused string }{
		{"", "", "a.com:443 localhost:80 127.0.0.1:80"},
		{"API.a.com.", "api.a.com:80 Api.A.com.:443", "api.a.com:22 a.com:443 x.api.a.com:443 xapi.a.com:443 api.a.com.b.com:443"},
		{"*.a.com", "x.a.com:443 x.y.a.com:80", "a.com:443 xa.com:443 x.a.com:8080"},
		{"a.com:8443 *.b.com:22", "a.com:8443 x.b.com:22", "a.com:443 a.com:22 x.b.com:443"},
		{"localhost:8080", "LOCALHOST.:8080 127.0.0.1:8080 [::1]:8080 [::ffff:127.0.0.1]:8080", "localhost:80 127.0.0.2:8080 x.localhost:8080"},
		{"127.0.0.1:8080", "localhost:8080", "[::1]:8080"},
		{"*.localhost", "x.localhost:80", "localhost:80 127.0.0.1:80"},
		{"10.0.0.5 2001:db8::1 [fd00::1]", "10.0.0.5:80 [2001:DB8:0::1]:443 [fd00::1]:80", "10.0.0.5:22 10.0.0.6:80 192.0.2.1:80"},
	} {
		for want, targets := range map[bool]string{true: c.allowed, false: c.refused} {
			for text := range strings.FieldsSeq(targets) {
				target, err := hostlist.ParseTarget(text, 0)
				if got := list(t, c.entries).Allows(target); err != nil || got != want {
					t.Errorf("[%s] allows %s: %t, %v", c.entries, text, got, err)
				}
			}
		}
	}
}

func TestOnlyPublicOrListedAddressesAreReachable(t *testing.T) {
	l, own := list(t, "a.com 10.0.0.5 10.0.0.6:22"), []netip.Addr{netip.MustParseAddr("192.0.2.7")}
	for want, addrs := range map[int]string{
		1: "192.0.2.1 ::ffff:192.0.2.1 2001:db8::1 64:ff9b::192.0.2.1 10.0.0.5 ::ffff:10.0.0.5",
		0: `10.0.0.6 172.16.0.1 192.168.1.1 127.0.0.1 127.9.9.9 0.0.0.0 0.1.2.3 169.254.1.1 100.64.0.1 100.127.255.255 198.18.0.1 192.0.0.8
			224.0.0.1 240.0.0.1 255.255.255.255 192.0.2.7 ::ffff:192.0.2.7 :: ::1 ::127.0.0.1 ::ffff:127.0.0.1 ::ffff:100.64.0.1 fe80::1
			fe80::1%eth0 fec0::1 fd00::1 ff02::1 64:ff9b::10.0.0.1 64:ff9b:1::1 2002:7f00:1:: 2001::1`,
	} {
		for text := range strings.FieldsSeq(addrs) {
			if got := l.Reachable([]netip.Addr{netip.MustParseAddr(text)}, 443, own); len(got) != want {
				t.Errorf("of %s, %v is reachable", text, got)
			}
		}
	}
}

func TestLocalPorts(t *testing.T) {
	got := list(t, "localhost:8080 127.0.0.1:8080 127.0.0.2:9000 localhost *.localhost:81 [::1]:82 10.0.0.5:83 a.com:84").LocalPorts()
	if fmt.Sprint(got) != "[127.0.0.1:8080 127.0.0.2:9000]" {
		t.Errorf("got %v", got)
	}
}

// FuzzParseEntry: an entry has one spelling, which allows what it names and no other port.
func FuzzParseEntry(f *testing.F) {
	for _, text := range append(badEntries, "A.com.", "*.a.com:22", "[::ffff:10.0.0.1]:80", "::1", "localhost:8080") {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := hostlist.ParseEntry(text)
		if err != nil {
			return
		}
		if again, err := hostlist.ParseEntry(e.String()); err != nil || again != e {
			t.Fatalf("%q is written %q, which is read as %v, %v", text, e, again, err)
		}
		target := e.Target
		if e.Below {
			target.Name = "x." + target.Name
		}
		if target.Port == 0 {
			target.Port = 443
		}
		other := target
		other.Port ^= 1
		if l := (hostlist.List{e}); !l.Allows(target) || other.Port != 0 && l.Allows(other) {
			t.Fatalf("%q does not allow %v, or allows %v", text, target, other)
		}
	})
}
