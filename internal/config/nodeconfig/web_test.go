package nodeconfig_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestWebProxies(t *testing.T) {
	cfg, _, err := nodeconfig.Load("", nil, map[string]string{"web-proxies": "127.0.0.1, ::1,10.0.0.0/8"})
	if got := fmt.Sprint(cfg.Web.Networks()); err != nil || got != "[127.0.0.1/32 ::1/128 10.0.0.0/8]" {
		t.Errorf("got %s, %v", got, err)
	}
	if _, _, err := nodeconfig.Load("", nil, map[string]string{"web-proxies": "localhost"}); err == nil || !strings.Contains(err.Error(), "such as 127.0.0.1") {
		t.Errorf("a name: %v", err)
	}
}
