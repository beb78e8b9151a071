package nodeconfig_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestPublicHosts(t *testing.T) {
	cfg, _, err := nodeconfig.Load("", nil, map[string]string{"api-hosts": "A.example., b_b.example:8443,https://c.example/console/,2001:0DB8::1,[2001:db8:0::2]:443"})
	const own = "a.example b_b.example c.example 2001:db8::1 2001:db8::2"
	for companyURL, want := range map[string]string{
		"": own, " shop.example ": own + " shop.example",
		"https://shop.example:8443/tenure": own + " shop.example", "https://b%C3%BCcher.example": own + " xn--bcher-kva.example",
	} {
		if got := strings.Join(cfg.PublicHosts(companyURL), " "); err != nil || got != want {
			t.Errorf("with the URL %q: got %s, %v", companyURL, got, err)
		}
	}
	for _, bad := range []string{"*", "*.shop.example", "shop.*", ".shop.example", "a b", "a,,b", ".", "ada@shop.example", "a:b"} {
		if _, _, err := nodeconfig.Load("", nil, map[string]string{"api-hosts": bad}); !strings.Contains(fmt.Sprint(err), "such as tenure.shop.example") {
			t.Errorf("%s: got %v", bad, err)
		}
	}
}

func TestARefusedHostShowsNoPassword(t *testing.T) {
	_, _, err := nodeconfig.Load("", nil, map[string]string{"api-hosts": "https://ada:hunter2@shop.example"})
	if err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v", err)
	}
}

func FuzzPublicHosts(f *testing.F) {
	f.Add("https://shop.example:8443/tenure")
	f.Add("[::1]:80")
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range (nodeconfig.Config{}).PublicHosts(text) {
			if name == "" || strings.ContainsAny(name, "/*@ ") && !strings.Contains(name, "%") {
				t.Errorf("%q gives the name %q", text, name)
			}
		}
	})
}
