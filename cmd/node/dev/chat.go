package dev

import (
	"context"
	"net"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
)

// usualHooks stays the same between starts, because a browser keeps its chat by the address.
const usualHooks = "127.0.0.1:8520"

// listenForChats turns the hooks listener on for a company with a web chat. Nobody asked for a port, so one that is
// taken must not stop the start.
func (f *options) listenForChats(ctx context.Context, doc *roster.Document) {
	c, _ := company.Parse(doc.Name, doc.Text) // the start reports a bad one
	if f.triggers.listen != "" || !slices.ContainsFunc(c.Roles, func(r company.Role) bool { return r.Web != nil }) {
		return
	}
	f.triggers.listen = "127.0.0.1:0"
	if f.listen != nodeconfig.Default().API.Listen {
		return
	}
	for i := range f.nodes {
		addr, _ := nthListen("", usualHooks, i+1)
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
		if err != nil {
			return
		}
		_ = l.Close()
	}
	f.triggers.listen = usualHooks
}

// chatLines has a line for each web chat that the hooks listener at addr serves.
func chatLines(label, addr string, c company.Company) string {
	if addr == "" {
		return ""
	}
	var b strings.Builder
	for _, role := range c.Roles {
		if role.Web != nil {
			b.WriteString(label + "http://" + addr + "/chat/" + role.Handle + "\n")
		}
	}
	return b.String()
}

func (n *member) hooksAddr() string {
	if addr := n.hooks.Load(); addr != nil {
		return *addr
	}
	return ""
}
