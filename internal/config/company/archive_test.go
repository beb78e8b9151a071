package company_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const archivedShop = `company: {name: shop}
servers: {shop: {url: "https://shop.example.org/mcp"}}
roles:
  - {handle: maria, kind: human}
  - handle: help
    runner: {exec: [agent]}
    servers: [shop]
    approve: [shop__refund]
    rules: [{tool: shop__cancel, then: require_approval}, {tool: shop__wipe, then: deny}]
`

func TestArchiveKeepsTheNamedArguments(t *testing.T) {
	for section, want := range map[string][]string{
		"archive: {}":                           nil,
		"archive:\n  # keep: {}":                nil,
		"archive: {keep: {shop__cancel: [id]}}": nil,
		"archive: {keep: {shop__refund: eur}}":  {"eur"},
		"archive: {keep: {shop__refund: [order, eur], shop__*: [order, id]}}": {"eur", "id", "order"},
	} {
		doc := []byte(archivedShop + section)
		c, err := company.Parse("c.yaml", doc)
		if err != nil || c.Archive == nil {
			t.Fatalf("%s: no archive (%v)", section, err)
		}
		if got := c.Archive.Keeps("shop__refund"); !slices.Equal(got, want) {
			t.Errorf("%s keeps %q, want %q", section, got, want)
		}
		if err := company.CheckLevel(doc, level.Four); !errcode.Is(err, errcode.NeedsUpgrade) {
			t.Errorf("%s at level 4: %v, want NEEDS_UPGRADE", section, err)
		}
	}

	if c, err := company.Parse("c.yaml", []byte(archivedShop)); err != nil || c.Archive != nil {
		t.Errorf("without the key the archive is %v (%v), want none", c.Archive, err)
	}
}

func TestArchiveRefusesMistakes(t *testing.T) {
	for section, want := range map[string]string{
		"archive: false":                         "a map",
		"archive: {store: /srv/evidence}":        "node file",
		"archive: {keep: [eur]}":                 "a map",
		`archive: {keep: {shop__refund: ["*"]}}`: "name each argument",
	} {
		_, err := company.Parse("c.yaml", []byte(archivedShop+section))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", section, err, want)
		}
	}
}

func TestArchiveWarnsOfWhatItWillNotShow(t *testing.T) {
	for keep, want := range map[string][]string{
		"{}":                    {`"shop__cancel"`, `"shop__refund"`},
		"{shop__refund: [eur]}": {`no argument of "shop__cancel"`},
		"{shop__refund: [eur], shop__cancel: []}": nil,
		"{shop__*: [args.eur]}":                   {"top-level"},
		"{shop__*: [eur], refund: [eur]}":         {"can match no tool"},
		"{shop__*: [eur], shp__refund: [eur]}":    {"can match no tool"},
	} {
		var got []string
		for _, w := range company.Warnings("c.yaml", []byte(archivedShop+"archive: {keep: "+keep+"}")) {
			if strings.HasPrefix(w.Path, "archive") {
				got = append(got, w.String())
			}
		}
		if !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("keep: %s warns %q, want %q", keep, got, want)
		}
	}
}
