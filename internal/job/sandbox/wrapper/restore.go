package wrapper

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// continuing comes before the brief of a command whose checkout was restored.
const continuing = "You are continuing work on this task that was interrupted or has failed. Its commits and uncommitted files have been " +
	"restored, but its last changes and the files that git ignores may be missing. Look at `git status`, `git log --all` and " +
	"`git stash list` first, and go on from there.\n\n"

// begin makes the checkout, with the work of the ResumeFile if there is one. The saver's plan is the one to go on with.
func (p Plan) begin() (*saver, error) {
	s := &saver{plan: p}
	if err := s.startWork(); err != nil {
		return nil, err
	}

	// The command may have broken the setup in an earlier round. And saved work must not be lost because a registry is down.
	if s.broken != nil && !p.Pushed && !s.Restored {
		return nil, s.broken
	}

	return s, os.RemoveAll(filepath.Join(p.Tmp, SetupFile))
}

func (s *saver) startWork() error {
	if err := s.checkOut(); err != nil {
		return err
	}

	p := s.plan
	if p.Resume {
		m, err := p.restore()
		if err == nil {
			s.Restored = true
			s.saved = m.work
			s.plan.earlier = m.memory
			return nil
		}

		s.Afresh = "the checkpoint could not be restored: " + code(err.Error())
		if err := errors.Join(os.RemoveAll(filepath.Join(p.Dir, ".git")), s.checkOut()); err != nil {
			return err
		}
	}

	if p.Every > 0 {
		files := newGit(p).run("rev-parse", "--verify", p.Start+"^{tree}")
		s.saved = work{Head: p.Start, Current: p.Branch, Branches: map[string]string{p.Branch: p.Start}, Staged: files, Files: files}
	}

	return nil
}

func decode(checkpoint []byte) (m manifest, pack []byte, err error) {
	header, pack, _ := bytes.Cut(checkpoint, []byte("\n"))
	err = json.Unmarshal(header, &m)

	return m, pack, err
}

// restore puts the work of the ResumeFile into a new checkout. It leaves alone the setup's changes that are not in its way. After
// an error the checkout is of no use.
func (p Plan) restore() (manifest, error) {
	path := filepath.Join(p.Tmp, ResumeFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return manifest{}, err
	}
	defer os.Remove(path)

	m, pack, err := decode(data)
	if err != nil {
		return m, err
	}

	// A proposal that had pushed before a question began at a later commit. The clone has that while the earlier branch does.
	g := newGit(p)
	if _, continues := g.succeeds("merge-base", "--is-ancestor", "--end-of-options", p.Start, m.Start); !continues {
		return m, errors.New("it began at another commit, or on a branch that is gone")
	}

	g.reading(string(pack)).run("index-pack", "--stdin", "--fix-thin")
	g.reading(strings.Join(m.commits(), "\n")+"\n").run("rev-list", "--quiet", "--stdin", "--not", "--remotes") // no parent is missing

	// git would not write a file that hideChanged has hidden.
	if len(p.prepared.Files) > 0 {
		start := g.tree(p.Start)
		g.reset(start, slices.Concat(g.tree(m.Files).changes(start), g.tree(m.Staged).changes(start)))
	}
	g.run("read-tree", "--reset", "-u", "--end-of-options", m.Files)
	g.run("read-tree", "--reset", "--end-of-options", m.Staged)
	m.renameBranch(p.Branch)
	m.restoreRefs(g)

	if len(m.Merging) > 0 {
		g.check(os.WriteFile(filepath.Join(p.Dir, ".git", "MERGE_HEAD"), []byte(strings.Join(m.Merging, "\n")+"\n"), 0o600))
	}

	return m, g.err()
}

// renameBranch makes the branch of a failed proposal that of the next one. On any other, its pushed commits would not count as work.
func (m *manifest) renameBranch(to string) {
	if commit, found := m.Branches[m.Branch]; found {
		delete(m.Branches, m.Branch)
		m.Branches[to] = commit
		if m.Current == m.Branch {
			m.Current = to
		}
	}
}

func (m *manifest) restoreRefs(g git) {
	const message = "restored from a checkpoint"
	for _, commit := range m.Fetched { // collector.fetched looks for this message
		g.run("update-ref", "--no-deref", "-m", "fetch origin: "+message, "--", "HEAD", commit)
	}
	g.run("update-ref", "--no-deref", "-m", message, "--", "HEAD", m.Head)

	for name, commit := range m.Branches {
		g.run("update-ref", "-m", message, "--", "refs/heads/"+name, commit)
	}
	if m.Current != "" {
		g.run("symbolic-ref", "HEAD", "refs/heads/"+m.Current)
	}

	for _, commit := range slices.Backward(m.Stash) {
		subject := g.run("log", "-1", "--format=%s", "--end-of-options", commit, "--")
		g.run("update-ref", "--create-reflog", "-m", subject, "--", "refs/stash", commit)
	}
}
