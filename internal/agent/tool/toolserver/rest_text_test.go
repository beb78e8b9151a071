package toolserver_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
)

func TestAnswersAreDecodedOrMarkedAsDamaged(t *testing.T) {
	for _, c := range []struct {
		media, body, want string
		damaged           bool
	}{
		{"application/json", `["Велосипед", "` + "\xd0", "Велосипед", false},
		{"application/json", `["傘", "` + "\xe5\x82", "傘", false},
		{"application/json", `["Räder für dich", "` + "\xa7\"]", "Räder für dich", true},
		{"text/xml", "<?xml version='1.0' encoding='windows-1250'?><a>9 z\xb3</a>", "9 zł", false},
		{"text/plain", "9 z\xb3 netto", "9 z\ufffd netto", true},
	} {
		if text, _, damaged := toolserver.BodyText([]byte(c.body), c.media); !strings.Contains(text, c.want) || damaged != c.damaged {
			t.Errorf("%q became %q, damaged: %t", c.body, text, damaged)
		}
	}
}
