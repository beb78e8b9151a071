package maildomain_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/maildomain"
)

func TestIsPublic(t *testing.T) {
	for domain, want := range map[string]bool{
		"gmail.com": true, "yahoo.co.uk": true, "vip.qq.com": true, "mail.shop.example": false, "localhost": false, "": false,
	} {
		if got := maildomain.IsPublic(domain); got != want {
			t.Errorf("%q is public: %t", domain, got)
		}
	}
}
