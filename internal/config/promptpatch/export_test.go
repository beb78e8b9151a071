package promptpatch

// Spellings returns the documents that Patch would try for the first seat, if it finds that seat's old prompt.
func Spellings(doc, old, prompt string) (docs []string, found bool) {
	at, found := findPrompt(doc, 0, old)
	return at.spellings(prompt), found
}
