package containers_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// startContainer runs the image, and waits until its health check passes.
func startContainer(t *testing.T, args ...string) (id string) {
	t.Helper()
	id = run(t, append([]string{"podman", "run", "--detach"}, args...)...)
	removeAtEnd(t, id)
	awaitHealthy(t, id)
	return id
}

func removeAtEnd(t *testing.T, id string) {
	t.Cleanup(func() {
		if t.Failed() {
			log, _ := try(t, "sh", "-c", `podman logs --tail 60 "$0" 2>&1`, id)
			t.Log(log)
		}
		run(t, "podman", "rm", "--force", "--ignore", "--volumes", "--time", "0", id)
	})
}

// awaitHealthy runs the health check itself, because podman leaves its timer to systemd.
func awaitHealthy(t *testing.T, id string) {
	t.Helper()
	poll.UntilNil(t, limit, pause, "the container is healthy", func() error {
		_, err := try(t, "podman", "healthcheck", "run", id)
		if err != nil && run(t, "podman", "inspect", "--format", "{{.State.Status}}", id) == "exited" {
			t.Fatal("the container has ended")
		}
		return err
	})
}

// TestImage has a seat answer a customer, and then finds all of that in a new container.
func TestImage(t *testing.T) {
	dir := workDir(t)
	model, company := startModel(t)
	run(t, "tenure", "init", dir+"/single", "--company", write(t, dir+"/company.yaml", company, 0o644))
	node := dir + "/single/node-0"
	write(t, node+"/secrets/model-key", modelKey, 0o600)
	run(t, "chown", "-R", "10001", node)
	args := []string{"--network", "host", "--volume", node + ":/var/lib/tenure",
		"--env", "TENURE_SECRETS__DIR=secrets", "--env", "TENURE_HOOKS__LISTEN=" + machine + ":8430", "--env", "TENURE_PLAINTEXT=true", "tenure"}
	t.Setenv("TENURE_TOKEN_FILE", dir+"/single/admin.token")
	send := []string{"tenure", "send", "support", "--id", "order-1", "--data", `{"text":"is it paid?"}`, "--wait=1m"}

	first := startContainer(t, args...)
	ann := newVisitor(t, customer, "http://"+site, machine+":8430")
	ann.chat(t, "where is my order?")
	expect(t, "You wrote", send...)

	run(t, "podman", "exec", first, "sh", "-c", "kill -STOP $(cat data/LOCK)")
	if _, err := try(t, "podman", "healthcheck", "run", first); err == nil {
		t.Error("a frozen node is healthy")
	}
	run(t, "podman", "exec", first, "sh", "-c", "kill -CONT $(cat data/LOCK)")
	awaitHealthy(t, first)
	run(t, "podman", "stop", "--time", "480", first)
	if code := run(t, "podman", "inspect", "--format", "{{.State.ExitCode}}", first); code != "0" {
		t.Errorf("the node ended with %s when its container was stopped", code)
	}
	run(t, "podman", "rm", first)

	startContainer(t, args...)
	ann.read(t, "where is my order?")
	asked := len(model.Requests())
	expect(t, "You wrote", send...)
	if len(model.Requests()) != asked {
		t.Error("the new container ran a completed mail again")
	}
	ann.chat(t, "are you still there?")
	expect(t, "the history is legal", "tenure", "audit")
}

// TestImageIsolation checks the manual's table of what isolates agents in a container.
func TestImageIsolation(t *testing.T) {
	dir := workDir(t)
	// The agent says whether it can read the node's token, and see the container's network.
	const script = `read -r turn; cat /var/lib/tenure/data/token >/dev/null && t=token; grep -q eth0 /proc/net/dev && n=network; ` +
		`echo '{"type":"done","reply":"sees ['$t,$n']"}'`
	agent := fmt.Sprintf("runner: {exec: [sh, -c, %q]}", script)
	for _, tt := range []struct {
		name, keys, want string
		flags            []string
	}{
		{"nothing", "title: Developer", "[,network]", nil},
		{"network", "network: none", "[,]", []string{"--security-opt", "unmask=ALL"}},
		{"user", `user: "20000"`, "[,network]", []string{"--user", "0"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			company := write(t, filepath.Join(dir, tt.name, "company.yaml"), "company: {name: Acme}\nroles: [{handle: dev, "+agent+", "+tt.keys+"}]\n", 0o644)
			id := startContainer(t, slices.Concat(tt.flags, []string{"--volume", company + ":/etc/company.yaml", "tenure", "run", "--company", "/etc/company.yaml"})...)
			run(t, "podman", "exec", id, "chmod", "711", "/var/lib/tenure")
			expect(t, tt.want, "podman", "exec", id, "tenure", "send", "dev", "--data", `{"text":"hello"}`, "--wait=30s")
		})
	}
	abilities := run(t, "podman", "run", "--rm", "tenure", "config", "check")
	for _, want := range []string{"another user here: no", "limits here: memory alone", "isolated here: yes, with Landlock"} {
		if !strings.Contains(abilities, want) {
			t.Errorf("by default, a container does not say %q:\n%s", want, abilities)
		}
	}
}

// TestCompose starts examples/compose with Compose's own tool, which takes podman for Docker.
func TestCompose(t *testing.T) {
	dir := workDir(t) + "/compose"
	if err := os.CopyFS(dir, os.DirFS("../../../examples/compose")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	run(t, "tenure", "company", "validate", "company.yaml")
	if _, err := try(t, "docker-compose", "config"); err == nil || !strings.Contains(err.Error(), "write your host name") {
		t.Errorf("without a host name: %v", err)
	}
	_, company := startModel(t)
	write(t, "company.yaml", company, 0o644)
	write(t, ".env", "TENURE_HOST="+site+"\n", 0o644)
	write(t, "private/admin.token", "a-token-for-the-admin\n", 0o600)
	write(t, "private/tokens", "admin:a-token-for-the-admin admin\n", 0o600)
	write(t, "private/secrets/model-key", modelKey, 0o600)
	run(t, "chown", "-R", "10001", "private")
	run(t, "docker-compose", "config")

	const socket = "unix:///run/podman.sock"
	launcher.Run(t, exec.Command("podman", "system", "service", "--time", "0", socket), 20)
	t.Setenv("DOCKER_HOST", socket)
	poll.UntilNil(t, limit, pause, "podman listens", func() error {
		_, err := try(t, "docker-compose", "ls")
		return err
	})
	t.Cleanup(func() { run(t, "docker-compose", "down", "--volumes", "--timeout", "0") })
	ann, bot := newVisitor(t, customer, "https://"+site, machine+":443"), newVisitor(t, stranger, "https://"+site, machine+":443")
	up := func() {
		run(t, "docker-compose", "up", "--detach")
		id := run(t, "docker-compose", "ps", "--quiet", "tenure")
		removeAtEnd(t, id)
		awaitHealthy(t, id)
		poll.UntilNil(t, limit, pause, "Caddy serves", func() error { return ann.serves(t) })
	}

	up()
	ann.chat(t, "where is my order?")
	_, code, _ := strings.Cut(run(t, "docker-compose", "exec", "-T", "tenure", "tenure", "open"), "#")
	if _, err := ann.call(t, "POST", "/session", fmt.Sprintf(`{"code":%q}`, code)); err != nil {
		t.Errorf("signing in through Caddy: %v", err)
	}
	checkOwnLimits(t, bot, ann)
	run(t, "docker-compose", "down")
	up()
	ann.read(t, "where is my order?")

	run(t, "docker-compose", "exec", "-T", "tenure", "tenure", "backup", "create", "--file", "/var/lib/tenure/fleet.backup")
	run(t, "docker-compose", "cp", "tenure:/var/lib/tenure/fleet.backup", "private/")
	run(t, "docker-compose", "down", "--volumes")
	run(t, "chown", "10001", "private/fleet.backup")
	run(t, "docker-compose", "run", "--rm", "-T", "tenure", "backup", "restore", "--file", "private/fleet.backup", "--reason", "test", "--yes")
	up()
	ann.read(t, "where is my order?")
	expect(t, "the history is legal", "docker-compose", "exec", "-T", "tenure", "tenure", "audit")
}
