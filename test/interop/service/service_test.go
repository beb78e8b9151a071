package service_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

// A service is three copies of the example behind nginx.
type service struct {
	trialsite.Site
	addr     string // of nginx
	modelURL string
	copies   []*agentCopy
}

type agentCopy struct {
	*launcher.Process
	addr, version string
}

// name is the model that the copy asks for, which tells the scripted model who is asking.
func (c *agentCopy) name() string { return c.version + "@" + c.addr }

func startService(s trialsite.Site, modelURL string) *service {
	addrs := s.FreeAddrs(4)
	svc := &service{Site: s, addr: addrs[0], modelURL: modelURL}
	for _, addr := range addrs[1:] {
		c := &agentCopy{addr: addr, version: "v1"}
		svc.copies = append(svc.copies, c)
		svc.start(c)
	}

	svc.startNginx(addrs)
	for _, c := range svc.copies {
		svc.awaitListening(c.Process, c.addr)
	}

	return svc
}

func (s *service) start(c *agentCopy) {
	_, port, _ := strings.Cut(c.addr, ":")
	cmd := s.Command(filepath.Join(*examples, ".venv/bin/uvicorn"), "langgraph_service:app",
		"--app-dir", *examples, "--port", port, "--log-level", "warning")
	cmd.Env = append(cmd.Env, "AGENT_TOKEN="+agentToken, "AGENT_VERSION="+c.version, "PYTHONDONTWRITEBYTECODE=1",
		"MODEL="+c.name(), "OPENAI_BASE_URL="+s.modelURL+"/v1", "OPENAI_API_KEY=made-up", "LANGSMITH_TRACING=false")
	c.Process = launcher.Run(s.T, cmd, 25)
}

// startNginx runs the example's file with other ports, and keeps nginx out of the system's folders.
func (s *service) startNginx(addrs []string) {
	example, err := os.ReadFile(filepath.Join(*examples, "nginx.conf"))
	s.Check(err)

	conf := string(example)
	for i, addr := range addrs {
		conf = strings.ReplaceAll(conf, fmt.Sprint("127.0.0.1:", 8000+i), addr)
	}
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		conf = strings.Replace(conf, "http {", "http { "+kind+"_temp_path nginx-temp;", 1)
	}
	s.Write("nginx.conf", conf)

	cmd := s.Command("nginx", "-p", s.Dir, "-c", "nginx.conf", "-e", "stderr", "-g", "daemon off; master_process off; pid nginx.pid;")
	s.awaitListening(launcher.Run(s.T, cmd, 10), s.addr)
}

func (s *service) awaitListening(p *launcher.Process, addr string) {
	s.Check(p.Ready(s.T.Context(), limit, pause, func() bool {
		conn, err := new(net.Dialer).DialContext(s.T.Context(), "tcp", addr)
		return err == nil && conn.Close() == nil
	}))
}
