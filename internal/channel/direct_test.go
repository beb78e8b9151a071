package channel_test

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

func TestErrorOfASpamFilterLosesTheLink(t *testing.T) {
	err := channel.WithoutLinks(channel.Permanent(errors.New("550 blocked: " + string(links.New("ada")))))
	if err.Error() != "550 blocked: "+links.Removed {
		t.Errorf("got %v", err)
	}
}
