package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

const (
	servers   = 3 // the first machines of a network; they have the replicas
	apiPort   = ":8420"
	hooksPort = ":8520"
	natsPort  = ":4222"
	token     = "not-a-secret-of-anybody" // of the API and the brokers
)

// A fleet is Tenure with a node on each machine of a network, and with its default timings.
type fleet struct{ *network }

func startFleet(ctx context.Context, n *network, program, company string, flags ...string) (fleet, error) {
	for name, text := range map[string]string{"company.yaml": company, "tokens": "bench:" + token + " admin", "token": token} {
		if err := os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600); err != nil {
			return fleet{}, err
		}
	}
	f := fleet{n}
	for i, m := range n.machines {
		m.command = []string{
			program, "run", "--company", "company.yaml", "--node-id", m.id, "--data-dir", m.id,
			"--api-listen", m.ip + apiPort, "--api-tokens", "tokens", "--hooks-listen", m.ip + hooksPort, "--web-proxies", n.host.ip,
			"--plaintext", "--coordination-type", "embedded-kv", "--stream-replicas", fmt.Sprint(servers),
		}
		m.command = append(m.command, flags...)
		if i < servers {
			m.command = append(m.command, "--stream-listen", m.ip+natsPort, "--stream-cluster-name", "bench",
				"--stream-cluster-listen", m.ip+":6222", "--stream-cluster-routes", f.urls("nats-route", ":6222"))
		} else {
			m.command = append(m.command, "--stream-type", "external", "--stream-urls", f.urls("nats", natsPort))
		}
		if err := m.start(ctx); err != nil {
			return fleet{}, err
		}
	}
	return f, nil
}

func (f fleet) urls(scheme, port string) string {
	var all []string
	for _, m := range f.machines[:servers] {
		all = append(all, scheme+"://node:"+token+"@"+m.ip+port)
	}
	return strings.Join(all, ",")
}

// company has a provider and that many model seats with a budget. role has further keys of each, and top of the file.
func company(provider string, seats int, role, top string) string {
	text := fmt.Sprintf("company: {name: Acme}\nproviders: {mock: {api: openai-chat, url: %q}}\n%s\nroles:\n", provider+"/v1", top)
	if *patient {
		role = "failover: patient, " + role
	}
	for i := range seats {
		text += fmt.Sprintf("  - {handle: %s, runner: {model: {provider: mock, name: mock, prompt: Answer.}}, concurrency: 100, "+
			"memory: {scope: conversation}, budget: {turns: {day: 10000000}}, %s}\n", seatName(i), role)
	}
	return text
}

// instantModel is a provider that answers at once.
func instantModel(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprint(w, `{"choices":[{"message":{"role":"assistant","content":"On its way."},"finish_reason":"stop"}],`+
		`"usage":{"prompt_tokens":100,"completion_tokens":5}}`)
}

func seatName(i int) string { return fmt.Sprint("seat-", i+1) }

// holders returns the seats of each machine, or an error unless all nodes answer and all replicas are current.
func (f fleet) holders(ctx context.Context) (map[*machine][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	seats := map[*machine][]string{}
	for _, m := range f.machines {
		var health struct{ Seats []string }
		if err := call(ctx, http.MethodGet, m.ip+apiPort+"/health", "", nil, &health); err != nil {
			return nil, err
		}
		seats[m] = health.Seats
	}
	_, err := f.leaders(ctx)
	return seats, err
}

// ask sends a mail that begins a conversation, and waits for the record of its completed turn.
func (f fleet) ask(ctx context.Context, via *machine, seat string) error {
	id := rand.Text()
	url := fmt.Sprintf("%s%s/seats/%s/mail?wait=%ds&conversation=%s", via.ip, apiPort, seat, int(2*giveUp.Seconds()), id)
	var answer struct{ Completion struct{ Outcome string } }
	if err := call(ctx, http.MethodPost, url, `{"text":"Where is my parcel?"}`, http.Header{"Idempotency-Key": {id}}, &answer); err != nil {
		return err
	}
	if answer.Completion.Outcome != "done" {
		return fmt.Errorf("mail %s to %s has the outcome %q", id, seat, answer.Completion.Outcome)
	}
	return nil
}
