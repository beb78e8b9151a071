package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const (
	// maxRepeats is the most failures in one run that are put down to chance.
	maxRepeats = 5

	// keptMessages is how many of a test's first messages, and of its last, the summary shows.
	// Go prints a failure like any other message, and it is usually at one of the two ends.
	keptMessages = 3
)

// judges matches the packages in which any failure counts as a violation.
var judges = regexp.MustCompile(`/(sim|audit|test/chaos)(/|$)`)

// A repeat is a second run of one top-level test.
type repeat struct {
	pkg     string
	test    string
	failure []string
}

// plan returns the runs that must all pass to make up for a failed go test, or the reason why none can.
// The runs cover every failure in results.
func plan(results []result, inCI bool) ([]repeat, error) {
	var repeats []repeat

	for _, r := range results {
		switch {
		case r.finding != "":
			return nil, fmt.Errorf("%s reported %q", r.pkg, r.finding)
		case judges.MatchString(r.pkg):
			return nil, fmt.Errorf("any failure in %s counts as a violation", r.pkg)
		case !r.finished || len(r.failed) == 0:
			return nil, fmt.Errorf("%s did not build, ended early, or failed outside its tests", r.pkg)
		case !inCI:
			return nil, errors.New("only CI repeats a test")
		}

		for _, test := range r.failed {
			repeats = append(repeats, repeat{pkg: r.pkg, test: test, failure: abridge(r.messages[test])})
		}
	}

	switch {
	case len(repeats) == 0:
		return nil, errors.New("go test named no failed package")
	case len(repeats) > maxRepeats:
		return nil, fmt.Errorf("%d tests failed, and at most %d are repeated", len(repeats), maxRepeats)
	}

	return repeats, nil
}

func abridge(messages []string) []string {
	if len(messages) <= 2*keptMessages {
		return messages
	}

	return slices.Concat(messages[:keptMessages], []string{"..."}, messages[len(messages)-keptMessages:])
}

func (r repeat) String() string {
	return r.pkg + " " + r.test
}

// args returns the arguments of go test for r, given those of the first run. Of two equal flags, the last one counts.
func (r repeat) args(first []string) []string {
	flags := slices.DeleteFunc(slices.Clone(first), func(arg string) bool { return strings.HasPrefix(arg, "./") })
	args := append([]string{r.pkg}, flags...)

	return append(args, "-v", "-run=^"+r.test+"$")
}

// passed reports whether r passed in a go test that succeeded. That also succeeds if it skips the test or cannot find it.
func (r repeat) passed(output string) bool {
	return strings.Contains(output, "--- PASS: "+r.test+" ")
}
