package setup_test

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

type testFleet struct {
	t   *testing.T
	dir string
}

// newFleet has the servers a, b and c, and the node e without a replica.
func newFleet(t *testing.T) testFleet {
	t.Helper()
	f := testFleet{t, t.TempDir()}
	f.must(setup.Init(f.dir, servers(t, "a=10.0.0.1 b=b.example c=10.0.0.3"), nil, now))
	f.must(setup.Add(f.dir, f.server("e=10.0.0.5"), now))

	return f
}

func (f testFleet) server(text string) setup.Server { return servers(f.t, text)[0] }

func (f testFleet) must(r setup.Result, err error) setup.Result {
	f.t.Helper()
	check(f.t, err)
	return r
}

// do runs a command such as "replica d=10.0.0.4".
func (f testFleet) do(command string) (setup.Result, error) {
	switch words := append(strings.Fields(command), ""); words[0] {
	case "add":
		return setup.Add(f.dir, f.server(words[1]), now)
	case "replica":
		return setup.AddServer(f.dir, "", f.server(words[1]), now)
	case "replace":
		return setup.AddServer(f.dir, words[1], f.server(words[2]), now)
	case "remove":
		return setup.Remove(f.dir, words[1])
	case "renew":
		return setup.Renew(f.dir, words[1], now)
	}

	return setup.Rotate(f.dir)
}

func (f testFleet) run(commands string) (last setup.Result) {
	f.t.Helper()
	for command := range strings.SplitSeq(commands, ",") {
		if command != "" {
			last = f.must(f.do(command))
		}
	}

	return last
}

func (f testFleet) files() map[string]string {
	f.t.Helper()
	all := map[string]string{}
	check(f.t, fs.WalkDir(os.DirFS(f.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(f.dir, name))
		check(f.t, err)
		all[name] = string(text)

		return nil
	}))

	return all
}

func (f testFleet) write(name, text string) {
	f.t.Helper()
	check(f.t, os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600))
}

func (f testFleet) replace(name, old, text string) {
	f.t.Helper()
	f.write(name, strings.ReplaceAll(f.files()[name], old, text))
}

func (f testFleet) config(id string) nodeconfig.Config {
	f.t.Helper()
	c, _, err := nodeconfig.Load(filepath.Join(f.dir, id, "node.yaml"), []string{"HOME=/home/tenure"}, nil)
	check(f.t, err)

	return c
}

func (f testFleet) secret() string {
	_, secret := f.config("b").Stream.Cluster.Secret()
	return secret
}

// refuses checks that a change is refused with those words and without the secret, and that it changes nothing.
func (f testFleet) refuses(words string, change func() (setup.Result, error)) {
	f.t.Helper()
	before := f.files()
	_, err := change()
	if exitcode.CodeOf(err) != exitcode.Usage || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), f.secret()) {
		f.t.Errorf("got %v, want a refusal with %q", err, words)
	}
	if !maps.Equal(f.files(), before) {
		f.t.Errorf("the refusal with %q changed files", words)
	}
}

// wantAgreement checks that all nodes of the fleet reach exactly its servers, and are at one step of a rotation.
func (f testFleet) wantAgreement() {
	f.t.Helper()
	list := servers(f.t, f.files()["servers.txt"])
	first := f.config(list[0].ID).Stream.Cluster
	_, secret := first.Secret()

	var routes, urls []string
	for _, s := range list {
		routes = append(routes, fmt.Sprintf("nats-route://node:%s@%s:%d", secret, s.Host, s.Port+2))
		urls = append(urls, fmt.Sprintf("tls://node:%s@%s:%d", secret, s.Host, s.Port+1))
	}
	replicas := map[int]int{3: 3, 4: 3, 5: 5}[len(list)]

	for _, n := range list {
		got := f.config(n.ID).Stream
		sameStep := got.Cluster.NextSecret == first.NextSecret && got.Cluster.OldSecret == first.OldSecret
		if !slices.Equal(got.Cluster.Routes, routes) || got.Replicas != replicas || !sameStep {
			f.t.Errorf("%s: got %+v, want the routes %v", n.ID, got, routes)
		}
	}
	for name, text := range f.files() {
		if id := filepath.Dir(name); !strings.Contains(id, ".") && strings.Contains(text, "type: external") {
			if got := f.config(id).Stream; !slices.Equal(got.URLs, urls) || got.Replicas != replicas {
				f.t.Errorf("%s: got %+v, want the URLs %v", id, got, urls)
			}
		}
	}
}

// underAnotherAuthority leaves a certificate in ca.pem that has not signed itself, as an intermediate authority has.
func underAnotherAuthority(f testFleet) {
	all := f.files()
	f.write("ca.pem", all["a/node.pem"])
	f.write("ca.key", all["a/node.key"])
}

func TestRefusedChangesWriteNothing(t *testing.T) {
	t.Parallel()
	garbage := func(name string) func(testFleet) { return func(f testFleet) { f.write(name, "[: "+f.secret()) } }
	commands := func(list string) func(testFleet) { return func(f testFleet) { f.run(list) } }
	gone := func(names ...string) func(testFleet) {
		return func(f testFleet) {
			for _, name := range names {
				check(t, os.Remove(filepath.Join(f.dir, name)))
			}
		}
	}

	for _, c := range []struct {
		prepare        func(testFleet)
		command, words string
	}{
		{nil, "renew x", "a, b, c, e"},
		{nil, "renew c=10.0.0.1:8422", "overlap"},
		{nil, "renew c=10.0.0.5:8418", "e already has the address"},
		{nil, "renew e=b.example", "overlap"},
		{nil, "add a=new", "--renew"},
		{nil, "replica e=new", "--renew"},
		{nil, "replica d=10.0.0.5", "e already has the address"},
		{nil, "remove a", "--replace"},
		{nil, "remove ../x", "a, b, c, e"},
		{commands("replica d=d,replica f=f"), "replica g=g", "five servers"},
		{gone("servers.txt"), "renew", "single node"},
		{gone("ca.key"), "replica d=d", "ca.key"},
		{gone("c/node.yaml"), "rotate", "c/node.yaml is missing"},
		{gone("c/node.yaml"), "renew", "c/node.yaml is missing"},
		{gone("e/ca.pem"), "renew", "copy that file back"},
		{commands("replace c d=d"), "renew c", "no longer a server"},
		{commands("replica d=d"), "replica d=d", "not empty"},
		{func(f testFleet) { f.write("servers.txt", "") }, "rotate", "is empty"},
		{func(f testFleet) { f.run("add g=g"); gone("g/node.pem")(f) }, "renew", "g/node.pem"},
		{underAnotherAuthority, "renew", "another authority has issued"},
		{garbage("ca.key"), "renew", "not the key"},
		{garbage("c/node.pem"), "renew", "has no certificate"},
		{garbage("e/node.yaml"), "rotate", "e/node.yaml is missing or does not load"},
		{func(f testFleet) { f.replace("e/node.yaml", f.secret(), "stale") }, "rotate", "e/node.yaml do not fit"},
		{func(f testFleet) {
			f.replace("c/node.yaml", "name: tenure", "name: tenure\n    next_secret: mine")
			f.run("rotate")
			f.replace("a/node.yaml", "mine", "other")
		}, "rotate", "a/node.yaml do not fit"},
		{func(f testFleet) { f.replace("e/node.yaml", "@10.0.0.3", `\x4010.0.0.3`) }, "renew c=new", "e/node.yaml: cannot change stream.urls"},
		{func(f testFleet) {
			f.replace("c/node.yaml", "routes: [", fmt.Sprintf("routes: ['nats://node:%s@x:1', 'nats://node:%[1]s@y:1', ", f.secret()))
		}, "replica d=d", "names 6 servers"},
	} {
		f := newFleet(t)
		if c.prepare != nil {
			c.prepare(f)
		}
		f.refuses(c.words, func() (setup.Result, error) { return f.do(c.command) })
	}
}

// A node file that does not load keeps no dead server from being replaced. A rotation names the folder that it leaves out.
func TestFoldersThatAreLeftOut(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.replace("e/node.yaml", "urls:", "url:")
	r, err := f.do("replace c d=10.0.0.4")
	if err != nil || len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "e/node.yaml is missing or does not load") {
		t.Fatalf("got %q, %v", r.Warnings, err)
	}

	f.run("renew a,remove e")
	r, err = f.do("rotate")
	if err != nil || len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "--remove c") {
		t.Errorf("got %q, %v", r.Warnings, err)
	}
}

func TestRotation(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.replace("e/node.yaml", "urls: [", "urls: ['wss://node:"+f.secret()+"@proxy/log', 'nats://mine:own@other', ")
	before := f.files()
	old := f.secret()

	first := f.run("rotate")
	fresh := f.config("a").Stream.Cluster.NextSecret
	if first.Step != 1 || len(first.Nodes) != 3 || len(fresh) < 26 || f.secret() != old {
		t.Errorf("got %+v and the next secret %q", first, fresh)
	}
	second := f.run("rotate")
	if second.Step != 2 || len(second.Nodes) != 4 || f.secret() != fresh || f.config("c").Stream.Cluster.OldSecret != old {
		t.Errorf("got %+v and %+v", second, f.config("c").Stream.Cluster)
	}

	if third := f.run("rotate"); third.Step != 3 || len(third.Nodes) != 3 {
		t.Errorf("got %+v", third)
	}
	for name, text := range f.files() {
		if want := strings.ReplaceAll(before[name], old, fresh); text != want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, text, want)
		}
	}
}

// Whichever one file has missed a step, the next run takes that step again, and names all its nodes.
func TestRotationWaitsForEveryFile(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	for step := 1; step <= 3; step++ {
		before := f.files()
		whole := f.run("rotate")
		after := f.files()

		for _, n := range whole.Nodes {
			f.write(n.ID+"/node.yaml", before[n.ID+"/node.yaml"])
			if again := f.run("rotate"); again.Step != step || !slices.Equal(again.Nodes, whole.Nodes) || !maps.Equal(f.files(), after) {
				t.Errorf("step %d without %s: got %+v", step, n.ID, again)
			}
		}
	}
}

// Each command is interrupted before each of its renames. What it has not renamed lies beside the old files.
func TestAnInterruptedChangeIsFinishedByRepeatingIt(t *testing.T) {
	t.Parallel()
	for command, earlier := range map[string]string{
		"renew c=10.0.0.33:8421": "", "renew e=e.example:9000": "", "replica d=d": "", "replace c d=d": "rotate",
		"add g=g": "", "remove a": "replica d=d,replica f=f", "rotate": "rotate",
	} {
		start := newFleet(t)
		start.run(earlier)
		whole := start.clone()
		changed := whole.run(command).Changed
		want := whole.files()

		for done := range changed {
			f := start.clone()
			for i, path := range changed {
				name, _ := filepath.Rel(whole.dir, path)
				if i < done {
					f.write(name, want[name])
				} else {
					f.write(name+".tenure-tmp", "half")
				}
			}

			f.run(command)
			sameButForKeys := func(a, b string) bool { return a == b || strings.HasPrefix(a, "-----BEGIN") }
			if got := f.files(); !maps.EqualFunc(got, want, sameButForKeys) {
				t.Errorf("%s after %d renames: the files differ; got %v", command, done, slices.Sorted(maps.Keys(got)))
			}
		}
	}
}

func (f testFleet) clone() testFleet {
	clone := testFleet{f.t, f.t.TempDir()}
	check(f.t, os.CopyFS(clone.dir, os.DirFS(f.dir)))

	return clone
}

func TestAReplacedServerIsLeftAloneUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	before := f.files()
	f.run("replace c d=d,rotate,renew,replica f=f,remove e,add e=e,remove e")
	f.run("remove c")

	all := f.files()
	for _, name := range []string{"node.yaml", "node.pem", "ca.pem"} {
		if all["c.removed-1/"+name] != before["c/"+name] || all["e.removed-1/"+name] == "" || all["e.removed-2/"+name] == "" {
			t.Errorf("%s was changed or lost", name)
		}
	}
}

// restyle rewrites a node file as an operator might.
func restyle(text string, random *rand.Rand) string {
	text = "# mine\n" + strings.Replace(text, "./data", "~/data", 1)
	if random.IntN(2) == 0 {
		text = regexp.MustCompile(`(?m)^( +)(routes|urls): \[.*`).ReplaceAllStringFunc(text, func(line string) string {
			dash := "\n" + line[:len(line)-len(strings.TrimLeft(line, " "))] + "- "
			return strings.NewReplacer(" [", " # all"+dash, ", ", " # one"+dash, "]", "").Replace(line)
		})
	}
	text = strings.ReplaceAll(text, `"`, []string{`"`, `'`, ``}[random.IntN(3)])
	text = regexp.MustCompile(`(?m)^ +`).ReplaceAllString(text, strings.Repeat("$0", 1+random.IntN(2)))
	if random.IntN(2) == 0 {
		text = "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
	}

	return text
}

func TestFilesAgreeAfterAnyChanges(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			f := newFleet(t)
			for _, id := range []string{"a", "b", "c", "e"} {
				f.write(id+"/node.yaml", restyle(f.files()[id+"/node.yaml"], random))
			}

			for i := range 12 {
				list := servers(t, f.files()["servers.txt"])
				one := list[random.IntN(len(list))].ID
				added := fmt.Sprintf("n%d=10.1.0.%d", i, i+1)
				commands := []string{"rotate", "rotate", "add " + added, "replace " + one + " " + added, fmt.Sprintf("renew %s=h%d:%d", one, i, 9000+i)}
				if len(list) < 5 {
					commands = append(commands, "replica "+added, "replica "+added)
				}
				if len(list) > 3 {
					commands = append(commands, "remove "+one)
				}

				f.run(commands[random.IntN(len(commands))])
				f.wantAgreement()
			}

			text := f.files()["e/node.yaml"]
			breaks := strings.Count(text, "\r\n")
			if !strings.Contains(text, "# mine") || (breaks > 0 && breaks != strings.Count(text, "\n")) {
				t.Errorf("the operator's style is lost:\n%q", text)
			}
		})
	}
}

func TestANewNodeTakesThePlaceOfAnEmptyFolderAndOfHalfAnEarlierRun(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	check(t, os.Mkdir(filepath.Join(f.dir, "g"), 0o700))
	check(t, os.Mkdir(filepath.Join(f.dir, "g.tenure-tmp"), 0o700))
	f.write("g.tenure-tmp/node.key", "half")

	f.run("add g=g")
	f.wantAgreement()
}

// The first release could found a cluster whose streams have one copy. Its nodes do not start with another number.
func TestAddingServersKeepsASingleCopy(t *testing.T) {
	f := newFleet(t)
	for _, id := range []string{"a", "b", "c", "e"} {
		f.replace(id+"/node.yaml", "replicas: 3", "replicas: 1")
	}

	f.run("replica d=10.0.0.4,replica g=10.0.0.7")
	for _, id := range []string{"a", "d", "e", "g"} {
		if got := f.config(id).Stream.Replicas; got != 1 {
			t.Errorf("%s has %d replicas, want 1", id, got)
		}
	}
}
