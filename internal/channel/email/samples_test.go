package email_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// publicSamples returns the files that match a pattern in TENURE_MAIL_SAMPLES. That directory holds checkouts of
// mailgun/talon, discourse/email_reply_trimmer and sisimai/set-of-emails; see docs/benchmarks.md.
func publicSamples(t *testing.T, pattern string) []string {
	t.Helper()
	dir := os.Getenv("TENURE_MAIL_SAMPLES")
	if dir == "" {
		t.Skip("TENURE_MAIL_SAMPLES is not set")
	}
	paths, _ := filepath.Glob(filepath.Join(dir, pattern))
	if len(paths) == 0 {
		t.Fatalf("%s has no %s", dir, pattern)
	}
	return paths
}

func contentOf(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// A publicReply is a sample, with what its project's tests take for the sender's own words.
type publicReply struct {
	name, message, own string
	history            bool
}

func publicReplies(t *testing.T) (replies []publicReply) {
	const header = "In-Reply-To: <1@shop.example>\n"
	withHistory := regexp.MustCompile(`embedded|email_headers|spam_2`) // spam_1 is nothing but a quote
	for _, path := range publicSamples(t, "email_reply_trimmer/test/emails/*.txt") {
		name := filepath.Base(path)
		own := contentOf(t, filepath.Join(path, "../../trimmed", name))
		history := withHistory.MatchString(name) && name != "embedded_email_19.txt" // which has none
		replies = append(replies, publicReply{name, header + "\n" + contentOf(t, path), own, history})
	}
	for _, path := range publicSamples(t, "talon/tests/fixtures/html_replies/*.html") {
		message := header + "Content-Type: text/html\n\n" + contentOf(t, path)
		replies = append(replies, publicReply{filepath.Base(path), message, "Hi. I am fine.\nThanks,\nAlex", true})
	}
	for _, path := range publicSamples(t, "talon/tests/fixtures/standard_replies/*.eml") {
		own, err := os.ReadFile(strings.TrimSuffix(path, ".eml") + "_reply_text")
		if err != nil {
			own = []byte("Hello")
		}
		replies = append(replies, publicReply{filepath.Base(path), header + contentOf(t, path), string(own), true})
	}
	return replies
}

// linesMissing returns the lines of a that b lacks, however they are spaced.
func linesMissing(a, b string) (missing []string) {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), "") }
	b = squeeze(b)
	for line := range strings.SplitSeq(a, "\n") {
		if !strings.Contains(b, squeeze(line)) {
			missing = append(missing, line)
		}
	}
	return missing
}

func TestPublicReplies(t *testing.T) {
	isQuote := func(line string) bool { return strings.HasPrefix(line, ">") }
	replies, withHistory, separated := publicReplies(t), 0, 0
	for _, r := range replies {
		_, c := parse(r.message)
		if lost := slices.DeleteFunc(linesMissing(r.own, c.Text), isQuote); len(lost) > 0 {
			t.Errorf("%s: lost: %q", r.name, lost)
		}
		if !r.history {
			continue
		}
		withHistory++
		// The samples' projects also remove signatures, which we keep.
		unsigned, _, _ := strings.Cut(c.Text, "\n--\n")
		extra := linesMissing(unsigned, r.own)
		if c.Quoted != "" && len(extra) <= 3 && !slices.ContainsFunc(extra, isQuote) {
			separated++
			t.Logf("%s: separated; beyond the sender's words: %.100q", r.name, extra)
		} else {
			t.Logf("%s: stays: %.100q", r.name, extra[:min(len(extra), 5)])
		}
	}
	t.Logf("%d replies, %d with history, %d separated", len(replies), withHistory, separated)
	if separated*100 < withHistory*85 {
		t.Error("fewer than 85 % are separated")
	}
}

func TestPublicBounces(t *testing.T) {
	paths := publicSamples(t, "set-of-emails/maildir/bsd/*.eml")
	for _, path := range paths {
		h, _ := parse(contentOf(t, path))
		name, answered := filepath.Base(path), h.From != "" && h.Automatic == ""
		if byPerson := name == "lhost-sendmail-14.eml"; answered != byPerson { // somebody forwards a bounce
			t.Errorf("%s: answered is %t", name, answered)
		}
	}
	t.Logf("%d bounces, complaints and absence notices", len(paths))
}
