package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const withShop = "runner: {exec: [a]}, servers: [shop], "

func TestApprovalTitlesAreValidated(t *testing.T) {
	for keys, want := range map[string]string{
		withShop + `approval_titles: {send: "To {to"}`:                         "no placeholder",
		withShop + `approval_titles: {send: "To {a b}"}`:                       "no placeholder",
		withShop + `approval_titles: {send: " "}`:                              "empty",
		withShop + `approval_titles: {send: ` + strings.Repeat("x", 201) + `}`: "at most 200",
		`runner: {echo: {}}, approval_titles: {send: x}`:                       "calls no tools",
	} {
		if _, err := parseDev(keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestATitleThatCanMatchNoToolIsWarnedOf(t *testing.T) {
	for entry, warned := range map[string]bool{"refund": true, "shpo__refund": true, "shop__re fund": true, "shop__stock": true, "shop__refund": false, "shop__*": false, "send": false} {
		got := company.Warnings("company.yaml", devDocument(withShop+`tools: {shop: [refund]}, approval_titles: {"`+entry+`": x}`))
		if strings.Contains(fmt.Sprint(got), "its title is never shown") != warned {
			t.Errorf("%s: got %v", entry, got)
		}
	}
}

func TestATitleThatNamesArgumentsAsRulesDoIsWarnedOf(t *testing.T) {
	for title, warned := range map[string]bool{"Refund {args.amount}": true, "Refund {amount}": false, "Run with {args}": false} {
		got := company.Warnings("company.yaml", devDocument(withShop+`approval_titles: {shop__refund: "`+title+`"}`))
		if strings.Contains(fmt.Sprint(got), "an argument named args") != warned {
			t.Errorf("%s: got %v", title, got)
		}
	}
}

func TestTheMostExactApprovalTitleWins(t *testing.T) {
	c, err := parseDev(withShop + `approval_titles: {"shop__re*": pattern, "shop__refund*": longer, "shop__*": any, shop__refund: own}`)
	if err != nil {
		t.Fatal(err)
	}
	for tool, want := range map[string]string{"shop__refund": "own", "shop__refund_all": "longer", "shop__return": "pattern", "shop__stock": "any", "send": ""} {
		if got, found := c.Roles[0].ApprovalTitleOf(tool); got.Text != want || found != (want != "") {
			t.Errorf("%s has the title %q, want %q", tool, got.Text, want)
		}
	}
}
