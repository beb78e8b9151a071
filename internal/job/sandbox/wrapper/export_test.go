package wrapper

import (
	"os"
	"path/filepath"
	"time"
)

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

// A Saver is the part of the wrapper that begins a launch and saves its work.
type Saver = saver

func (p Plan) Begin(secrets ...string) (*Saver, error) {
	p.secrets = secrets
	return p.begin()
}

func (s *saver) Plan() Plan             { return s.plan }
func (s *saver) Save()                  { s.save() }
func (s *saver) Start() (finish func()) { return s.start() }
func (s *saver) Failures() int          { return s.failures }

// Supervise runs a script as the launch's command, and returns its exit code.
func (s *saver) Supervise(script string) int {
	s.plan.Every = time.Hour // so that only its end is saved
	cmd := shell([]string{"sh", "-ec", script})
	cmd.Dir = s.plan.Dir

	return s.supervise(cmd)
}

// Decode returns the starting commit and the pack of a checkpoint.
func Decode(checkpoint []byte) (start string, pack []byte, err error) {
	m, pack, err := decode(checkpoint)
	return m.Start, pack, err
}

func (p Plan) IsChanged() bool   { return p.isChanged() }
func (s *saver) Preface() string { return s.preface() }

// WriteResume stores a checkpoint as the node does.
func (p Plan) WriteResume(checkpoint []byte) error {
	return os.WriteFile(filepath.Join(p.Tmp, ResumeFile), checkpoint, 0o600)
}
