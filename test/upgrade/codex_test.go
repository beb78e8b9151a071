package upgrade_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// installCodex has the site's nodes find this test program under the name codex. TestMain then calls playCodex.
func (s site) installCodex() {
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(self, filepath.Join(s.dir, "codex"))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// playCodex is one turn of a coding agent. It adds the letter s to a file of its session, and w to one in its working
// folder. Its reply says whether it was told to resume the session, and has both files: "resumed ssww".
func playCodex() error {
	const thread = "11111111-1111-4111-8111-111111111111"
	reply, sessions := "new ", filepath.Join(os.Getenv("CODEX_HOME"), "sessions")
	if slices.Contains(os.Args, thread) {
		reply = "resumed "
	}
	_, err := io.Copy(io.Discard, os.Stdin)
	if err := errors.Join(err, listTools(), os.MkdirAll(sessions, 0o700)); err != nil {
		return err
	}
	for _, file := range []string{filepath.Join(sessions, "s"), "w"} {
		letters, _ := os.ReadFile(file) // it is missing in a new session
		letters = append(letters, filepath.Base(file)...)
		if err := os.WriteFile(file, letters, 0o600); err != nil {
			return err
		}
		reply += string(letters)
	}
	_, err = fmt.Fprintf(os.Stdout, `{"type":"thread.started","thread_id":%q}
{"type":"item.completed","item":{"id":"0","type":"agent_message","text":%q}}
{"type":"turn.completed"}
`, thread, reply)
	return err
}

// listTools asks the node for the seat's tools, without which the node takes an agent for broken.
func listTools() error {
	_, url, _ := strings.Cut(strings.Join(os.Args, " "), "mcp_servers.seat.url=")
	url, _, _ = strings.Cut(url, " ")
	req, err := http.NewRequestWithContext(context.Background(), "POST", url, strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"tools/list"}`))
	if err != nil {
		return err
	}
	req.Header = http.Header{
		"Authorization": {"Bearer " + os.Getenv("SEAT_MCP_TOKEN")},
		"Content-Type":  {"application/json"},
		"Accept":        {"application/json, text/event-stream"},
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return ignoreBody(resp.Body)
}
