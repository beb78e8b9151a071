package dev_test

import (
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/dev"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// TestBannerIsOfTheCompanyInForce: what dev proposes to try works with the company
// that it runs, which need not be the demo.
func TestBannerIsOfTheCompanyInForce(t *testing.T) {
	seats := func(handles ...string) (c company.Company) {
		c.Name = "Acme"
		for _, h := range handles {
			c.Roles = append(c.Roles, company.Role{Handle: h, Kind: company.Agent})
		}
		c.Roles = append(c.Roles, company.Role{Handle: "owner", Kind: company.Human})
		return c
	}
	for _, one := range []struct {
		of          company.Company
		words, seat string
	}{
		{seats("lead", "writer", "ops"), "company Acme, 3 seats", "writer"},
		{seats("editor"), "company Acme, 1 seat", "editor"},
		{seats(), "company Acme, 0 seats", "SEAT"},
	} {
		if words, seat := dev.CompanyWords(one.of), dev.ASeat(one.of); words != one.words || seat != one.seat {
			t.Errorf("got %q, to try with %q; want %q and %q", words, seat, one.words, one.seat)
		}
	}
}
