package toolserver_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// protected is an environment variable. With it, a server's keeper may end nothing.
const protected = "SERVERS_TEST_PROTECTED"

// The test binary plays the tests, the keepers of programs, and the MCP servers.
func TestMain(m *testing.M) {
	subprocess.NotPermitted = func() bool { return os.Getenv(protected) != "" }
	if subprocess.NotPermitted() { // a keeper
		subprocess.KillLimit = 100 * time.Millisecond
	}
	subprocess.KeepIfAsked()
	if len(os.Args) > 2 && os.Args[1] == "serve" {
		serve(os.Args[2])
		return
	}
	toolserver.RetryAfter(10 * time.Millisecond)
	toolserver.ProbeWithin(time.Second)
	os.Setenv("GORACE", "atexit_sleep_ms=0")
	goleak.VerifyTestMain(m)
}

// serve is a server that behaves in one of several ways.
func serve(how string) {
	switch how {
	case "serial":
		serveSerially()
		return
	case "silent":
		unix.Pause()
	case "crash":
		fmt.Fprintln(os.Stderr, "no key for the shop")
		os.Exit(3)
	case "noise":
		_, _ = os.Stdout.WriteString("Welcome!\n\n{\"half\":\n")
	case "orphan": // a grandchild in a session of its own, which ignores SIGTERM
		cmd := exec.Command(os.Args[0], "serve", "silent")
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if err := cmd.Start(); err != nil {
			panic(err)
		}
		defer fmt.Fprintln(os.Stderr, "grandchild", cmd.Process.Pid)
	}
	s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
	add := func(name string, hints *mcp.ToolAnnotations, do func(ctx context.Context, args map[string]any) (string, error)) {
		t := &mcp.Tool{Name: name, Description: "Does " + name + ".", Annotations: hints, InputSchema: json.RawMessage(`{"type":"object"}`)}
		s.AddTool(t, func(ctx context.Context, r *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			if string(r.Params.Arguments) == "null" { // as servers in TypeScript do
				return nil, errors.New("expected an object, received null")
			}
			var args map[string]any
			_ = json.Unmarshal(r.Params.Arguments, &args)
			said, err := do(ctx, args)
			if err != nil {
				said = err.Error()
			}
			return &mcp.CallToolResult{IsError: err != nil, Content: []mcp.Content{&mcp.TextContent{Text: said}}}, nil
		})
	}
	add("order", nil, func(_ context.Context, args map[string]any) (string, error) {
		return fmt.Sprint("ordered ", args["what"]), nil
	})
	add("stock", &mcp.ToolAnnotations{ReadOnlyHint: true}, func(context.Context, map[string]any) (string, error) {
		return os.Getenv("SHOP"), nil
	})
	add("refuse", nil, func(context.Context, map[string]any) (string, error) { return "", errors.New("sold out") })
	add("die", nil, func(context.Context, map[string]any) (string, error) {
		fmt.Fprintln(os.Stderr, "out of paper")
		os.Exit(4)
		return "", nil
	})
	add("hang", nil, func(ctx context.Context, _ map[string]any) (string, error) { <-ctx.Done(); return "", ctx.Err() })
	add("flood", nil, func(_ context.Context, args map[string]any) (string, error) {
		return strings.Repeat("x", int(args["bytes"].(float64))), nil
	})
	s.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, r mcp.Request) (mcp.Result, error) {
			if method != "tools/list" {
				return next(ctx, method, r)
			}
			if how == "listless" {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			all, err := next(ctx, method, r)
			if list, is := all.(*mcp.ListToolsResult); is && how == "odd" {
				list.Tools = append(list.Tools, &mcp.Tool{Name: "text", InputSchema: json.RawMessage(`{"type":"string"}`)}, &mcp.Tool{Name: "a b", InputSchema: json.RawMessage(`{"type":"object"}`)}, list.Tools[0])
			}
			return all, err
		}
	})
	_ = s.Run(context.Background(), &mcp.StdioTransport{})
}
