package containers_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

const (
	chart   = "../../../examples/helm"
	ingress = "10.244.0.1" // where test/interop/containers/cluster starts the ingress controller
	token   = "a-token-for-the-admin"
)

func TestChartRefusesBadValues(t *testing.T) {
	dir := workDir(t)
	run(t, "helm", "lint", "--strict", chart)
	for values, want := range map[string]string{
		"servers.count=2":                             "/servers/count",
		"servers.cuont=3":                             "cuont",
		"nodes.storage=20":                            "/nodes/storage",
		"config.api.tls.cert=a.pem":                   "let the Ingress do TLS",
		"company=company.yaml":                        "--set-file",
		"image.repository=a.example/tenure:1":         "/image/repository",
		"image.tag=sha256:0a":                         "/image/tag",
		"config.node.labels.rack=10":                  "/config/node/labels/rack", // Helm reads 010 as 8
		"env[0].name=A,env[0].value=1":                "/env/0/value",
		"archive.store=evidence":                      "/archive/store",
		"archive.store=s3://evidence":                 "set s3.url",
		"backup.store=/backups":                       "set backup.recipients",
		"service.annotations.a=1":                     "/service/annotations/a",
		"proxies={nginx}":                             "/proxies/0",
		"ingress.enabled=true,proxies={10.0.0.1}":     "set ingress.host",
		"ingress.enabled=true,ingress.host=a.example": "all visitors share",
	} {
		if _, err := try(t, "helm", "template", "tenure", chart, "--set", values); err == nil || !strings.Contains(err.Error(), "Error: ") ||
			!strings.Contains(strings.SplitN(err.Error(), "Error: ", 2)[1], want) {
			t.Errorf("%s: got %v, want %q", values, err, want)
		}
	}
	if _, err := try(t, "helm", "template", strings.Repeat("a", 45), chart); err == nil {
		t.Error("a name that is too long for a pod's labels was accepted")
	}
	windows := write(t, dir+"/company.yaml", "company: {name: Caf\xe9}\n", 0o644)
	if _, err := try(t, "helm", "template", "tenure", chart, "--set-file", "company="+windows); err == nil || !strings.Contains(err.Error(), "as UTF-8") {
		t.Errorf("a company in Windows-1252: %v", err)
	}
}

// manifests holds what the chart renders, by "kind/name".
type manifests map[string]string

func render(t *testing.T, flags ...string) manifests {
	t.Helper()
	m := manifests{}
	for text := range strings.SplitSeq(run(t, append([]string{"helm", "template", "tenure", chart}, flags...)...), "\n---\n") {
		m[field(t, text, "kind")+"/"+field(t, text, "metadata name")] = text
	}
	return m
}

// field returns the value at a path of a YAML document, or "" if there is none. Spaces separate the path's keys.
func field(t *testing.T, document, path string) string {
	t.Helper()
	var value any
	if err := yaml.Unmarshal([]byte(document), &value); err != nil {
		t.Fatal(err)
	}
	for key := range strings.FieldsSeq(path) {
		switch parent := value.(type) {
		case map[string]any:
			value = parent[key]
		case []any: // the key is an element's name
			value = nil
			for _, element := range parent {
				if named, ok := element.(map[string]any); ok && named["name"] == key {
					value = named
				}
			}
		default:
			return ""
		}
	}
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

// TestChartRendersGuards checks the settings that a fleet needs, although Kubernetes accepts the chart without them.
func TestChartRendersGuards(t *testing.T) {
	workDir(t)
	m := render(t, "--set", "servers.count=5", "--set-json", `service.annotations={"cloud.google.com/neg": "{\"ingress\": true}"}`)
	servers := m["StatefulSet/tenure-server"]
	for _, tt := range []struct{ document, path, want string }{
		// No server of a new fleet is ready until it has reached the others, so none may wait for another to be.
		{servers, "spec podManagementPolicy", "Parallel"},
		{m["Service/tenure-server"], "spec publishNotReadyAddresses", "true"},
		// By default, everybody may read a secret's file, and a node refuses that.
		{servers, "spec template spec volumes fleet secret defaultMode", strconv.Itoa(0o400)},
		{servers, "spec template spec volumes seats secret defaultMode", strconv.Itoa(0o400)},
		// Otherwise a restart with an edited company file undoes what people have applied since.
		{field(t, m["ConfigMap/tenure-server"], "data node.yaml"), "company keep_applied", "true"},
		// Three servers lose their quorum with the second.
		{m["PodDisruptionBudget/tenure-server"], "spec maxUnavailable", "1"},
		{m["PodDisruptionBudget/tenure-server"], "spec selector", field(t, servers, "spec selector")},
		// An upgrade compares servers.count with this. Only a cluster can show its refusal.
		{servers, "metadata annotations tenure/servers", "5"},
		// Google's load balancer takes its settings from the Service, as strings of JSON.
		{m["Service/tenure"], "metadata annotations cloud.google.com/neg", `{"ingress": true}`},
	} {
		if got := field(t, tt.document, tt.path); got != tt.want {
			t.Errorf("%s is %q, want %q", tt.path, got, tt.want)
		}
	}
}

// mountCertificates writes the files of the chart's Secret, and returns what puts their paths into a node file.
func mountCertificates(t *testing.T, m manifests) *strings.Replacer {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"ca.crt", "tls.crt", "tls.key"} {
		text, err := base64.StdEncoding.DecodeString(field(t, m["Secret/tenure-certificates"], "data "+name))
		if err != nil {
			t.Fatal(err)
		}
		write(t, dir+"/"+name, string(text), 0o600)
	}

	return strings.NewReplacer("/run/tenure/certificates", dir)
}

// TestChartRendersCertificates checks what encrypts each listener.
func TestChartRendersCertificates(t *testing.T) {
	workDir(t)
	const cert, container = "/run/tenure/certificates/tls.crt", "spec template spec containers tenure "
	type encryption struct{ made, mounted, stream, http, probe, url, plaintext string }
	for values, want := range map[string]encryption{
		"plaintext=false":               {"true", "tenure-certificates", cert, cert, "HTTPS", "tls", ""},
		"proxies={10.0.0.0/8}":          {"true", "tenure-certificates", cert, "", "HTTP", "tls", ""},
		"config.web.proxies={10.0.0.1}": {"true", "tenure-certificates", cert, "", "HTTP", "tls", ""},
		"secrets.certificates=own":      {"", "own", cert, cert, "HTTPS", "tls", ""},
		"plaintext=true":                {"", "", "", "", "HTTP", "nats", "true"},
	} {
		m := render(t, "--set", "nodes.count=1,"+values)
		scheme, _, _ := strings.Cut(field(t, m["StatefulSet/tenure-node"], container+"env TENURE_STREAM__URLS value"), ":")
		for _, kind := range []string{"server", "node"} {
			pods := m["StatefulSet/tenure-"+kind]
			file := field(t, m["ConfigMap/tenure-"+kind], "data node.yaml")
			got := encryption{
				made:    field(t, m["Secret/tenure-certificates"], "immutable"),
				mounted: field(t, pods, "spec template spec volumes certificates secret secretName"),
				stream:  field(t, file, "stream tls cert"), http: field(t, file, "api tls cert"),
				probe: field(t, pods, container+"readinessProbe httpGet scheme"), url: scheme,
				plaintext: field(t, pods, container+"env TENURE_PLAINTEXT value"),
			}
			if got != want || field(t, file, "hooks tls cert") != want.http {
				t.Errorf("a %s with %s has %+v, want %+v:\n%s", kind, values, got, want, file)
			}
		}
	}
}

// TestChartRendersStores checks that the servers get the stores and their keys, and that other pods get neither.
func TestChartRendersStores(t *testing.T) {
	workDir(t)
	m := render(t, "--set", "nodes.count=1,archive.store=s3://evidence,backup.store=s3://backups,backup.recipients={age1a}",
		"--set", "s3.url=https://s3.example.org,s3.region=eu-1")
	file := field(t, m["ConfigMap/tenure-server"], "data node.yaml")
	for _, tt := range []struct{ document, path, want string }{
		{file, "archive", "map[key_file:/run/tenure/stores/archive.key store:s3://evidence tick:1m]"},
		{file, "backup", "map[keep:48 recipients:[age1a] store:s3://backups tick:1h]"},
		{file, "s3", "map[credentials_file:/run/tenure/stores/s3.keys region:eu-1 url:https://s3.example.org]"},
		{m["StatefulSet/tenure-server"], "spec template spec volumes stores secret secretName", "tenure-stores"},
		{m["StatefulSet/tenure-server"], "spec template spec containers tenure volumeMounts stores mountPath", "/run/tenure/stores"},
		{field(t, m["ConfigMap/tenure-node"], "data node.yaml"), "archive", ""},
		{m["StatefulSet/tenure-node"], "spec template spec volumes stores", ""},
		{render(t)["StatefulSet/tenure-server"], "spec template spec volumes stores", ""},
	} {
		if got := field(t, tt.document, tt.path); got != tt.want {
			t.Errorf("%s is %q, want %q", tt.path, got, tt.want)
		}
	}
}

// TestChartRendersTypedValues gives the chart values as people type and save them.
func TestChartRendersTypedValues(t *testing.T) {
	dir := workDir(t)
	const company = "\ufeffcompany: {name: Café} # \\ \ufffd\r\nroles: [{handle: a, runner: {echo: {}}}]\r\n"
	file := write(t, dir+"/company.yaml", company, 0o644)
	t.Setenv("TENURE_NODE__ID", "tenure-server-0")
	t.Setenv("TENURE_API__TOKENS", write(t, dir+"/tokens", "admin:"+token+" admin\n", 0o600))
	t.Setenv("TENURE_SECRETS__DIR", t.TempDir())
	mount := mountCertificates(t, render(t))
	t.Setenv("TENURE_STREAM__CLUSTER__ROUTES", "nats-route://node:0123456789abcdef@a:8422,nats-route://node:0123456789abcdef@b:8422,nats-route://node:0123456789abcdef@c:8422")
	for _, tt := range []struct{ values, path, want string }{
		{"proxies:", "web proxies", "[]"},
		{"servers:\n  labels:", "node labels", "map[]"},
		{"config:", "company keep_applied", "true"},
		{"config:\n  company:\n  api:\n    tls:\n  logging:\n    format:", "company keep_applied", "true"},
		{"config:\n  node:\n    labels:\n      rack:", "node labels", "map[]"},
		{"env:\n  - name: A\n    value:", "company keep_applied", "true"},
		{"image: {repository: tenure@sha256, tag: " + strings.Repeat("0a", 32) + "}", "company keep_applied", "true"},
		{"config: {company: {keep_applied: false}}", "company keep_applied", "false"},
		{"config: {tracing: {sample: 0.00001}}", "tracing sample", "0.000010000000000"},
		{`servers: {labels: {rack: "010"}}`, "node labels rack", "010"},
	} {
		node := field(t, render(t, "-f", write(t, dir+"/values.yaml", tt.values, 0o644))["ConfigMap/tenure-server"], "data node.yaml")
		if got := field(t, node, tt.path); got != tt.want {
			t.Errorf("with %q, %s is %q, want %q", tt.values, tt.path, got, tt.want)
		}
		if _, err := try(t, "tenure", "config", "check", "--config", write(t, dir+"/node.yaml", mount.Replace(node), 0o644)); err != nil {
			t.Errorf("with %q: %v", tt.values, err)
		}
	}

	m := render(t, "--set-file", "company="+file, "-f", write(t, dir+"/values.yaml", "terminationGracePeriodSeconds: 1000000", 0o644))
	if got := field(t, m["ConfigMap/tenure-company"], "data company.yaml"); got != company {
		t.Errorf("the company is %q, want %q", got, company)
	}
	if got := field(t, m["StatefulSet/tenure-server"], "spec template spec terminationGracePeriodSeconds"); got != "1000000" {
		t.Errorf("the grace period is %s, want 1000000", got)
	}
}

// TestChartInACluster follows docs/howto/kubernetes.md. Each step builds on the one before.
func TestChartInACluster(t *testing.T) {
	dir := workDir(t)
	startCluster(t, dir)
	_, company := startModel(t)
	file := write(t, dir+"/company.yaml", company, 0o644)
	t.Setenv("TENURE_TOKEN_FILE", write(t, dir+"/admin.token", token, 0o600))
	run(t, "kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
	run(t, "kubectl", "create", "secret", "generic", "tenure", "--from-literal=cluster-secret=0123456789abcdef", "--from-literal=tokens=admin:"+token+" admin")
	run(t, "kubectl", "create", "secret", "generic", "tenure-seats", "--from-literal=model-key="+modelKey)
	install := func(values ...string) {
		t.Helper()
		values = append(values, "image.repository=localhost/tenure,servers.spread=preferred,servers.resources=null,nodes.resources=null",
			"ingress.enabled=true,ingress.host="+site+",proxies={"+ingress+"}")
		run(t, "helm", "upgrade", "--install", "tenure", chart, "--set-file", "company="+file, "--set", strings.Join(values, ","))
		run(t, "kubectl", "rollout", "status", "statefulset", "--timeout=8m")
		t.Setenv("TENURE_ADDR", api(t, "tenure-server-0"))
	}
	ann, bot := newVisitor(t, customer, "https://"+site, ingress+":443"), newVisitor(t, stranger, "https://"+site, ingress+":443")

	t.Log("the API server accepts the defaults, and the other choices")
	for _, values := range []string{"maintenance=false", "servers.count=5,nodes.count=2,nodes.storageClass=fast,image.pullSecrets={registry}," +
		"ingress.enabled=true,ingress.host=a.example,ingress.className=nginx,ingress.tlsSecret=tls,ingress.console=false,proxies={10.0.0.0/8}"} {
		rendered := write(t, dir+"/rendered.yaml", run(t, "helm", "template", "other", chart, "--set", values), 0o644)
		run(t, "kubectl", "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", rendered)
	}

	t.Log("three pods form a fleet, with secrets as Kubernetes mounts them")
	install()
	expect(t, "root 440", "kubectl", "exec", "tenure-server-0", "--", "stat", "-Lc", "%U %a", "/run/tenure/seats/model-key")
	if got := run(t, "tenure", "company", "show"); got != strings.TrimSpace(company) {
		t.Errorf("the company has changed on its way:\n%s", got)
	}
	poll.UntilNil(t, limit, pause, "the Ingress serves", func() error { return ann.serves(t) })
	ann.chat(t, "where is my order?")
	checkOwnLimits(t, bot, ann)
	if log := run(t, "kubectl", "logs", "tenure-server-0"); strings.Contains(log, "_readable") || strings.Contains(log, "web_proxy_unknown") {
		t.Errorf("the node warns:\n%s", log)
	}

	if _, err := try(t, "helm", "upgrade", "tenure", chart, "--reuse-values", "--set", "servers.count=5"); err == nil || !strings.Contains(err.Error(), "cannot change") {
		t.Fatalf("the number of servers may change: %v", err)
	}

	if _, err := try(t, "helm", "upgrade", "tenure", chart, "--reuse-values", "--set", "plaintext=true"); err == nil || !strings.Contains(err.Error(), "first stop all") {
		t.Fatalf("a running fleet may lose its certificates: %v", err)
	}

	t.Log("the seat's holder is lost under mail, and comes back at another address")
	mail := startMail(t)
	mail.await(t, 10)
	lost := holder(t)
	run(t, "kubectl", "cordon", "host") // so that no pod replaces it yet
	container := run(t, "kubectl", "get", "pod", lost, "-o", "jsonpath={.status.containerStatuses[0].containerID}")
	run(t, "ctr", "-n", "k8s.io", "tasks", "kill", "--all", "--signal", "STOP", strings.TrimPrefix(container, "containerd://")) // no handoff
	run(t, "kubectl", "delete", "pod", lost, "--force", "--grace-period=0")
	mail.await(t, 20)
	survivor := "tenure-server-0"
	if survivor == lost {
		survivor = "tenure-server-1"
	}
	eviction := write(t, dir+"/eviction.json", `{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"`+survivor+`"}}`, 0o644)
	if _, err := try(t, "kubectl", "create", "--raw", "/api/v1/namespaces/default/pods/"+survivor+"/eviction", "-f", eviction); err == nil ||
		!strings.Contains(err.Error(), "disruption budget") {
		t.Fatalf("a second server may be evicted: %v", err)
	}
	run(t, "kubectl", "uncordon", "host")
	t.Setenv("TENURE_ADDR", api(t, survivor))
	poll.UntilNil(t, limit, pause, "all replicas are current", func() error {
		out, err := try(t, "tenure", "server", "ls")
		if err == nil && strings.Count(out, "yes") != 6 {
			err = fmt.Errorf("the servers are\n%s", out)
		}
		return err
	})

	t.Log("an upgrade under mail restarts every pod with an edited file, adds a node, and undoes no revision")
	run(t, "tenure", "company", "apply", "--reason", "kinder", write(t, dir+"/applied.yaml", strings.Replace(company, "briefly", "kindly", 1), 0o644))
	write(t, file, strings.Replace(company, "concurrency: 10", "concurrency: 11", 1), 0o644)
	install("nodes.count=1")
	expect(t, "company_file_conflicts", "kubectl", "logs", "tenure-server-0")
	expect(t, "Answer kindly.", "tenure", "company", "show")
	expect(t, "tenure-node-0", "tenure", "node", "ls")
	mail.await(t, 10)
	mail.stop()
	expect(t, "the history is legal", "tenure", "audit")

	t.Log("a backup is restored onto new volumes")
	run(t, "tenure", "backup", "create", "--file", dir+"/fleet.backup")
	uninstall := func() { run(t, "helm", "uninstall", "tenure", "--wait", "--cascade", "foreground", "--timeout", "9m") }
	uninstall()
	run(t, "kubectl", "delete", "pvc", "--selector", "app.kubernetes.io/instance=tenure")
	install("maintenance=true")
	run(t, "kubectl", "cp", dir+"/fleet.backup", "tenure-server-0:/tmp/fleet.backup")
	var restores sync.WaitGroup
	for i, flags := range []string{"--file /tmp/fleet.backup --reason test --yes", "--join", "--join"} {
		restores.Go(func() {
			command := fmt.Sprintf("kubectl exec tenure-server-%d -- tenure backup restore %s", i, flags)
			if _, err := try(t, strings.Fields(command)...); err != nil {
				t.Error(err)
			}
		})
	}
	restores.Wait()
	uninstall()
	install()
	poll.UntilNil(t, limit, pause, "the Ingress serves", func() error { return ann.serves(t) })
	ann.read(t, "where is my order?")
	expect(t, "You wrote", "tenure", "send", "support", "--data", `{"text":"back?"}`, "--wait=3m")
	expect(t, "Answer kindly.", "tenure", "company", "show")
	expect(t, "the history is legal", "tenure", "audit")
}

// startCluster starts Kubernetes. It keeps port 443 until all tests have ended, so this file's name sorts last.
func startCluster(t *testing.T, dir string) {
	t.Helper()
	cmd := exec.Command("./cluster", dir+"/cluster")
	cmd.WaitDelay = time.Second
	if _, err := launcher.Run(t, cmd, 100).AwaitLine(0, 2*limit, func(line string) bool { return line == "cluster: ready" }); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", dir+"/cluster/kubeconfig")
	t.Cleanup(func() {
		if t.Failed() {
			state, _ := try(t, "sh", "-c", "kubectl get pods,events; kubectl logs --selector app.kubernetes.io/name=tenure --prefix --tail 40")
			t.Log(state)
		}
	})
}

func api(t *testing.T, pod string) string {
	t.Helper()
	return "http://" + run(t, "kubectl", "get", "pod", pod, "-o", "jsonpath={.status.podIP}") + ":8420"
}

// holder returns the pod that holds the seat support.
func holder(t *testing.T) string {
	t.Helper()
	var health struct {
		Node  string
		Seats []string
	}
	poll.Until(t, limit, pause, "a server holds support", func() bool {
		return slices.ContainsFunc([]string{"tenure-server-0", "tenure-server-1", "tenure-server-2"}, func(pod string) bool {
			out := run(t, "curl", "-sSf", "-H", "Authorization: Bearer "+token, api(t, pod)+"/health")
			health.Seats = nil
			return json.Unmarshal([]byte(out), &health) == nil && slices.Contains(health.Seats, "support")
		})
	})
	return health.Node
}

// A mailer sends one mail after another through the Ingress. It repeats each until that has its own reply.
type mailer struct {
	answered atomic.Int64
	stop     func()
}

func startMail(t *testing.T) *mailer {
	sender := newVisitor(t, customer, "https://"+site, ingress+":443")
	sender.token, sender.client.Timeout = token, 15*time.Second
	var stopped atomic.Bool
	var sending sync.WaitGroup
	m := &mailer{stop: func() {
		stopped.Store(true)
		sending.Wait()
	}}
	t.Cleanup(m.stop)
	sending.Go(func() {
		for i := 0; !stopped.Load(); i++ {
			sender.key = "mail-" + strconv.Itoa(i)
			err := poll.For(t.Context(), limit, pause, func() error {
				answer, err := sender.call(t, "POST", "/seats/support/mail?wait=10s&conversation="+sender.key, `{"text":"`+sender.key+`."}`)
				if err == nil && !strings.Contains(string(answer), sender.key+".") {
					err = fmt.Errorf("no reply: %s", answer)
				}
				return err
			})
			if err != nil {
				t.Errorf("%s: %v", sender.key, err)
				return
			}
			m.answered.Add(1)
		}
	})
	return m
}

// await waits for n more replies.
func (m *mailer) await(t *testing.T, n int64) {
	t.Helper()
	want := m.answered.Load() + n
	took := poll.Until(t, limit, pause, "mail is answered", func() bool { return m.answered.Load() >= want })
	t.Logf("%d more replies after %v, %d in all", n, took.Round(time.Second), want)
}
