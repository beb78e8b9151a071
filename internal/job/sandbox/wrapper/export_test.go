package wrapper

var (
	Code  = code
	Names = names
	Split = split
)

func (p Plan) Prepare() error  { return p.prepare() }
func (p Plan) Collect() Report { return p.collect() }

// Search returns the texts that a searcher finds in chunks.
func Search(chunks [][]byte, texts ...string) []string {
	s := &searcher{missing: texts}
	for _, chunk := range chunks {
		s.Write(chunk)
	}

	return s.found
}

// ParseIndex reports for each path of a listing whether it has an entry.
func ParseIndex(output string) map[string]bool {
	paths := map[string]bool{}
	for path, e := range parseIndex(split(output)).tree {
		paths[path] = e.exists()
	}

	return paths
}
