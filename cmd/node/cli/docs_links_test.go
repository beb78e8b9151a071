package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	docsLink    = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`) // a path and an anchor; either may be empty
	docsFenced  = regexp.MustCompile("(?ms)^```.*?^```")
	docsHeading = regexp.MustCompile(`(?m)^#+ (.*)`)
	notInAnchor = regexp.MustCompile(`[^\pL\pM\pN_ -]`)
)

// docsAnchors returns the anchors that GitHub gives a page's headings: in lower case, without
// punctuation, and with a hyphen for each space. A repeated heading gets -1, -2 and so on.
func docsAnchors(page string) []string {
	var anchors []string
	prose := docsFenced.ReplaceAllString(page, "")
	for _, heading := range docsHeading.FindAllStringSubmatch(prose, -1) {
		title := strings.ToLower(strings.TrimSpace(heading[1]))
		base := strings.ReplaceAll(notInAnchor.ReplaceAllString(title, ""), " ", "-")

		anchor := base
		for n := 1; slices.Contains(anchors, anchor); n++ {
			anchor = fmt.Sprintf("%s-%d", base, n)
		}
		anchors = append(anchors, anchor)
	}

	return anchors
}

// docsMatching returns the pages that match patterns, which begin at the root of the repository.
func docsMatching(t *testing.T, patterns ...string) []string {
	t.Helper()
	var all []string
	for _, pattern := range patterns {
		pages, err := filepath.Glob("../../../" + pattern)
		if err != nil || len(pages) == 0 {
			t.Fatalf("no page %s (%v)", pattern, err)
		}
		all = append(all, pages...)
	}

	return all
}

// TestDocsLinks proves that the files and headings that a page points to in this repository are
// there, and that docs/README.md lists every how-to and reference page.
func TestDocsLinks(t *testing.T) {
	listed := map[string]bool{}
	pages := docsMatching(t, "*.md", "docs/*.md", "docs/*/*.md", "examples/*/*.md", "sdk/*.md", "sdk/*/*.md",
		"internal/*/*.md", "internal/*/*/*.md", "test/*.md")

	for _, page := range pages {
		for _, link := range docsLink.FindAllStringSubmatch(read(t, page), -1) {
			target := page
			if link[1] != "" {
				target = filepath.Join(filepath.Dir(page), link[1])
			}
			checkDocsLink(t, page, target, link[2])

			if page == "../../../docs/README.md" {
				listed[target] = true
			}
		}
	}

	for _, page := range docsMatching(t, "docs/howto/*.md", "docs/reference/*.md") {
		if !listed[page] {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
}

func checkDocsLink(t *testing.T, page, target, anchor string) {
	t.Helper()
	if _, err := os.Stat(target); err != nil {
		t.Errorf("%s points to %s, which is not there", page, target)

		return
	}

	toHeading := anchor != "" && filepath.Ext(target) == ".md"
	if toHeading && !slices.Contains(docsAnchors(read(t, target)), anchor) {
		t.Errorf("%s points to %s#%s, but that page has no such heading", page, target, anchor)
	}
}

func TestDocsAnchors(t *testing.T) {
	page := "# From 0.4.0\n```sh\n# a comment\n```\n## A seat's `lease_ttl`\n## E-mail & Grüße\n## Limits\n### Limits\n"
	want := []string{"from-040", "a-seats-lease_ttl", "e-mail--grüße", "limits", "limits-1"}
	if got := docsAnchors(page); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
