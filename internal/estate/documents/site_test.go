package documents_test

import "testing"

func TestDraftsBetweenBracesAreWithheld(t *testing.T) {
	checkReading(t, "a.md", "---\n{draft: true}\n---\na", "", "")
	checkReading(t, "a.md", "---\n{title: Bo's, draft: true, by: 'Al'}\n---\na", "", "")
	checkReading(t, "a.html", "---json\n{\n  \"title\": \"A\",\n  \"draft\": true\n}\n---\na", "", "")
	checkReading(t, "a.md", "---\n{title: \"a, draft: true\", draft: false}\n---\na", "---\n{title: \"a, draft: true\", draft: false}\n---\na", "")
}

func TestCodeEndsWithItsQuote(t *testing.T) {
	checkReading(t, "a.md", "> ```\n> <!-- a -->\n\n<!-- b -->\n\n> ```\n> c", "> ```\n> <!-- a -->\n\n\n\n> ```\n> c", "no end")
	checkReading(t, "a.md", "> ```\n> a\n\n<!-- b -->c", "> ```\n> a\n\nc", "")
}

func TestTextAroundALinkThatIsACommentIsKeptOrReported(t *testing.T) {
	checkReading(t, "a.md", "[//]: # (note).\nLocks are free.", "Locks are free.", "looks like a comment")
	checkReading(t, "a.md", "[//]: # (note) Locks\nare free.\n\na", "a", "looks like a comment")
	checkReading(t, "a.md", "See [a]:#(b) here\nand there", "See [a]:#(b) here\nand there", "")
}
