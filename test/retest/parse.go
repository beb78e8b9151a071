package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// A result is what go test printed about a package that failed.
type result struct {
	pkg      string
	failed   []string            // top-level tests, each once
	messages map[string][]string // by top-level test, with those of its subtests
	finished bool                // the test binary ran all its tests, and printed FAIL
	finding  string              // the first line that matches finding, if any
}

var (
	packageEnd = regexp.MustCompile(`^(ok  |FAIL|\?   )\t(\S+)`)
	message    = regexp.MustCompile(` {4}\w+\.go:\d+: `)

	// testHeader is not anchored, since a test may have printed a line without ending it.
	testHeader = regexp.MustCompile(`(?:--- (FAIL|PASS|SKIP):|=== (?:RUN|CONT|NAME)) +([^/\s]+)`)

	// finding matches a fault that is real however rarely it shows. It is not anchored, since it may be in a node's log.
	finding = regexp.MustCompile(`DATA RACE|race detected|goleak: ` +
		`|\bpanic: |\bpanic serving |panicked|fatal error: ` +
		`|\.go:\d+ \+0x` + // a stack, whose first line may have been cut from the log
		`|VIOLATION|history is (?i:not) legal|ViolationCount:[1-9]`)
)

// parse returns the failed packages in the output of go test, with or without -v.
// It relies on go test never mixing the output of two packages.
func parse(output string) []result {
	var (
		results []result
		lines   []string
	)

	for line := range strings.SplitSeq(output, "\n") {
		end := packageEnd.FindStringSubmatch(line)
		if end == nil {
			lines = append(lines, line)
			continue
		}

		if end[1] == "FAIL" {
			results = append(results, parsePackage(end[2], lines))
		}
		lines = nil
	}

	return results
}

func parsePackage(pkg string, lines []string) result {
	r := result{pkg: pkg, messages: map[string][]string{}}

	var test string
	for _, line := range lines {
		if r.finding == "" && finding.MatchString(line) {
			r.finding = excerpt(line)
		}

		switch header := testHeader.FindStringSubmatch(line); {
		case header != nil:
			test = header[2]
			if header[1] == "FAIL" && !slices.Contains(r.failed, test) {
				r.failed = append(r.failed, test)
			}
		case line == "FAIL":
			r.finished = true
		case message.MatchString(line) && !strings.Contains(line, ": log of "):
			r.messages[test] = append(r.messages[test], excerpt(line))
		}
	}

	return r
}

// excerpt shortens a line for a summary.
func excerpt(line string) string {
	return shorten.FitBytes(strings.TrimSpace(line), 300)
}
