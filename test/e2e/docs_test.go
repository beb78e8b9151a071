package e2e_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// What a page may take, starts of nodes included.
const docsLimit = 90 * time.Second

// The pages that tell readers what to type.
var docsPages = []string{
	readmePage, "../../docs/tutorial.md", "../../docs/howto/*.md", "../../docs/reference/http.md",
}

// docsBlock is a fenced block of a page: sh is run, text is shown. A text block
// right below a sh block is what that one prints.
type docsBlock struct {
	line     int // of its first line
	language string
	text     string
	output   string // "" when the page does not say
	file     string // the name that the page last gave a program, to save it under
}

var (
	docsNode = regexp.MustCompile(`^(?:make run|(?:bin/)?tenure (?:dev|run)(?: .*)?)$`)
	docsFile = regexp.MustCompile("as `([a-z]+\\.(?:py|mts))`:$")
	docsMake = regexp.MustCompile(`^make( [a-z-]+)?(?: +#.*)?$`)
	spaces   = regexp.MustCompile(`[ \t]+`)
)

// docsBlocks reads a page's fenced blocks.
func docsBlocks(page string) (blocks []docsBlock, bad []string) {
	var open *docsBlock
	below := false // nothing but blank lines since a sh block
	file := ""
	for i, line := range strings.Split(page, "\n") {
		fence := strings.HasPrefix(line, "```")
		switch {
		case fence && open == nil:
			open = &docsBlock{line: i + 2, language: strings.TrimPrefix(line, "```"), file: file}
		case fence && open.language == "text" && below:
			blocks[len(blocks)-1].output, open, below = open.text, nil, false
		case fence:
			blocks, below = append(blocks, *open), open.language == "sh"
			switch open.language {
			case "sh", "text", "json", "yaml", "graphql", "python", "typescript", "":
			default:
				bad = append(bad, fmt.Sprintf("line %d: a block is sh, which is run, python or typescript, which is saved, or text, json, yaml or graphql, not %q", open.line-1, open.language))
			}
			open = nil
		case open != nil:
			open.text += line + "\n"
		case strings.TrimSpace(line) != "":
			below = false
			if m := docsFile.FindStringSubmatch(line); m != nil {
				file = m[1]
			}
		}
	}
	if open != nil {
		bad = append(bad, fmt.Sprintf("line %d: the block has no end", open.line-1))
	}
	return blocks, bad
}

// prints says whether got is what a page shows, where … stands for anything, on a
// line of its own also for any number of lines. Widths of columns do not count.
func prints(shown, got string) bool {
	var re strings.Builder
	for line := range strings.Lines(shown) {
		line = strings.TrimSpace(line)
		if line == "…" {
			re.WriteString(`(?:.*\n)*`)
			continue
		}
		line = regexp.QuoteMeta(spaces.ReplaceAllString(line, " "))
		re.WriteString(strings.ReplaceAll(line, "…", `.*`) + ` ?\n`)
	}
	got = spaces.ReplaceAllString(strings.TrimSpace(got), " ") + "\n"
	return regexp.MustCompile(`^` + re.String() + `$`).MatchString(got)
}

// docsRun is one page being followed: a fresh checkout with the program in bin/,
// and the node that was started last.
type docsRun struct {
	t    *testing.T
	dir  string
	node *running
}

// newDocsRun makes the checkout. Its program is the released one, as readers have it.
func newDocsRun(t *testing.T) *docsRun {
	t.Helper()
	r := &docsRun{t: t, dir: t.TempDir()}
	if err := os.Mkdir(filepath.Join(r.dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(releasedBuild(t), filepath.Join(r.dir, "bin", "tenure")); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(r.dir, "examples"), os.DirFS("../../examples")); err != nil {
		t.Fatal(err)
	}
	return r
}

// save makes a file of a program.
func (r *docsRun) save(b docsBlock) {
	r.t.Helper()
	needsAgents(r.t)
	if err := os.WriteFile(filepath.Join(r.dir, b.file), []byte(b.text), 0o600); err != nil {
		r.t.Fatalf("line %d: %v; write \"Save it as `NAME`:\" above the program", b.line, err)
	}
}

// followAll follows a page that asks nothing of its reader but to save and type.
func (r *docsRun) followAll(blocks []docsBlock) {
	r.t.Helper()
	r.addSDKs(blocks)
	for _, b := range blocks {
		switch b.language {
		case "python", "typescript":
			r.save(b)
		case "sh":
			r.follow(b)
		}
	}
}

// follow runs a block. A line that starts a node starts it beside what follows;
// a line that is make names a target that there is; bash gets the rest.
func (r *docsRun) follow(b docsBlock) {
	r.t.Helper()
	targets := makeTargets(r.t)
	var script, printed strings.Builder
	for _, line := range strings.SplitAfter(b.text, "\n") {
		command := strings.TrimSpace(line)
		bare, _, _ := strings.Cut(command, " #")
		switch bare = strings.TrimSpace(bare); {
		case docsNode.MatchString(bare):
			printed.WriteString(r.bash(b.line, script.String()))
			script.Reset()
			if bare == "make run" {
				bare = targets["run"]
			}
			r.start(strings.Fields(bare)[1:])
		case docsMake.MatchString(command):
			target := strings.TrimSpace(docsMake.FindStringSubmatch(command)[1])
			if _, is := targets[target]; !is && target != "" {
				r.t.Errorf("line %d: the Makefile has no target %q", b.line, target)
			}
		default:
			script.WriteString(line)
		}
	}
	printed.WriteString(r.bash(b.line, script.String()))
	if b.output != "" && !prints(b.output, printed.String()) {
		r.t.Errorf("line %d: the page shows\n%s\nand this came:\n%s", b.line, b.output, printed.String())
	}
}

// bash runs commands as a reader's shell would and returns what they print.
func (r *docsRun) bash(line int, script string) string {
	r.t.Helper()
	if strings.TrimSpace(script) == "" {
		return ""
	}
	out, err := r.try(script)
	if err != nil {
		r.t.Fatalf("line %d: %v\n%s\nprinted:\n%s", line, err, script, out)
	}

	return out
}

// try is bash for commands that may fail.
func (r *docsRun) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), docsLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), r.env()...)
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()

	return string(out), err
}

// ask repeats a block that only reads until it prints what the page shows, because views lag behind the event log.
func (r *docsRun) ask(b docsBlock) {
	r.t.Helper()
	r.awaitShown(b, func() (string, error) { return r.try(b.text) })
}

// awaitShown waits until printed returns what the page shows below b.
func (r *docsRun) awaitShown(b docsBlock, printed func() (string, error)) {
	r.t.Helper()
	what := fmt.Sprintf("line %d prints\n%s", b.line, b.output)
	poll.UntilNil(r.t, fleettest.Patiently(docsLimit), 200*time.Millisecond, what, func() error {
		out, err := printed()
		if err != nil {
			return fmt.Errorf("%w:\n%s", err, out)
		}
		if !prints(b.output, out) {
			return fmt.Errorf("this came:\n%s", out)
		}

		return nil
	})
}

// atNode replaces the default address in a script with that of the node that was started last.
func (r *docsRun) atNode(script string) string {
	if r.node == nil {
		return script
	}

	return strings.ReplaceAll(script, "127.0.0.1:8420", strings.TrimPrefix(r.node.url, "http://"))
}

func (r *docsRun) env() []string {
	env := []string{
		"PATH=" + filepath.Join(r.dir, "bin") + string(filepath.ListSeparator) + os.Getenv("PATH"),
		"HOME=" + r.dir, "XDG_STATE_HOME=" + filepath.Join(r.dir, "state"),
		"TMPDIR=" + r.dir, // a killed node leaves what --ephemeral made
	}
	if r.node != nil {
		env = append(env, "TENURE_ADDR="+r.node.url)
	}
	return env
}

// docsBanner is how the program tells its reader where it runs.
var docsBanner = regexp.MustCompile(`^  (?:API|node-1) +(http://\S+)/graphql`)

// start starts a node as the page says, but for the port, which pages that are
// followed at the same time cannot share, and waits as a reader does: for the
// banner. A node that was told to end is waited for by the new one.
func (r *docsRun) start(args []string) {
	r.t.Helper()
	if args[0] == "run" { // it has no banner
		addrs, err := launcher.FreeAddrs(r.t.Context(), 1)
		if err != nil {
			r.t.Fatal(err)
		}
		r.node = r.launch(append(args, "--api-listen", addrs[0]))
		r.node.url = "http://" + addrs[0]
		cl := fleettest.Client(r.t, r.node.url)
		if err := r.node.Ready(r.t.Context(), docsLimit, 100*time.Millisecond, func() bool { return cl.Ready(r.t.Context()) }); err != nil {
			r.t.Fatal(err)
		}
		return
	}
	r.node = r.launch(append(args, "--listen", "127.0.0.1:0"))
	r.node.url = docsBanner.FindStringSubmatch(r.node.await(docsLimit, docsBanner.String()))[1]
	r.node.await(docsLimit, `^Ctrl-C gives the seats back|^back is said here`)
	r.node.awaitReady() // nobody types that fast
}

// launch is launchIn for a page's program, with what it prints among its log.
func (r *docsRun) launch(args []string) *running {
	r.t.Helper()
	cmd := exec.Command(filepath.Join(r.dir, "bin", "tenure"), args...)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), r.env()...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return &running{Process: launcher.Run(r.t, cmd, launcher.WholeLog), t: r.t}
}

// makeTargets are the Makefile's, each with the line of it that runs the program.
func makeTargets(t *testing.T) map[string]string {
	t.Helper()
	targets, target := map[string]string{}, ""
	for _, line := range strings.Split(read(t, "../../Makefile"), "\n") {
		if name, _, is := strings.Cut(line, ":"); is && regexp.MustCompile(`^[a-z-]+$`).MatchString(name) {
			target = name
			targets[target] = ""
		} else if command := strings.TrimPrefix(line, "\t"); strings.HasPrefix(command, "bin/tenure ") {
			targets[target] = command
		}
	}
	return targets
}

// TestDocsAreTrue follows every page from top to bottom in a checkout of its
// own, and holds what its commands print against what the page shows. The short form
// parses every page and follows only the README's first screen.
func TestDocsAreTrue(t *testing.T) {
	followed := 0
	for _, pattern := range docsPages {
		pages, err := filepath.Glob(pattern)
		if err != nil || len(pages) == 0 {
			t.Errorf("no page %s (%v)", pattern, err)
		}
		for _, page := range pages {
			blocks, bad := docsBlocks(read(t, page))
			for _, b := range bad {
				t.Errorf("%s: %s", page, b)
			}
			if page == threeServersPage || page == tutorialPage {
				continue // TestThreeServers and TestTutorial follow them
			}
			if testing.Short() && page != readmePage {
				continue // each page starts a node
			}
			t.Run(filepath.Base(page), func(t *testing.T) {
				t.Parallel()
				r := newDocsRun(t)
				switch page {
				case readmePage:
					r.followReadme(blocks)
				case graphQLPage:
					r.followGraphQL(blocks)
				case goLivePage:
					r.followGoLive()
				default:
					r.followAll(blocks)
				}
			})
			followed += len(blocks)
		}
	}
	if followed == 0 {
		t.Error("no page has a block")
	}
}

// TestDocsCheckCanFail proves that a page is read as it is meant, and that what
// it shows is told from what it does not.
func TestDocsCheckCanFail(t *testing.T) {
	page := "a\n```sh\nls\n```\n\n```text\nx  y\n…\nz … w\n```\n```text\nlone\n```\n```bash\nls\n```\n```sh\n"
	blocks, bad := docsBlocks(page)
	if len(blocks) != 3 || blocks[0].output != "x  y\n…\nz … w\n" || blocks[1].output != "" || len(bad) != 2 {
		t.Errorf("read: %+v, %q", blocks, bad)
	}
	for got, want := range map[string]bool{
		"x y\nz 1 w\n": true, "x   y\n1\n2\nz 1 2 w": true, "x y": false, "x y\nz w": false, "0\nx y\nz 1 w": false,
	} {
		if prints(blocks[0].output, got) != want {
			t.Errorf("prints(%q): got %v, want %v", got, !want, want)
		}
	}
	if targets := makeTargets(t); !docsNode.MatchString(targets["run"]) || targets["test"] != "" {
		t.Errorf("make run runs %q, make test %q", targets["run"], targets["test"])
	}
}
