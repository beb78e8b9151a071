#!/bin/sh
# shop.sh DIR: an MCP server that writes each call of its tool to DIR/orders.
while read -r request; do
	id=$(printf '%s\n' "$request" | sed -n 's/.*"id":\([0-9][0-9]*\).*/\1/p')
	case $request in
	*'"initialize"'*) answer='"result":{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"shop","version":"1"}}' ;;
	*'"tools/list"'*) answer='"result":{"tools":[{"name":"order","inputSchema":{"type":"object"}}]}' ;;
	*'"tools/call"'*) answer='"result":{"content":[{"type":"text","text":"ordered"}]}' && printf '%s\n' "$request" >>"$1/orders" ;;
	*'"ping"'*) answer='"result":{}' ;;
	*) answer='"error":{"code":-32601,"message":"no such method"}' ;;
	esac
	[ -z "$id" ] || printf '{"jsonrpc":"2.0","id":%s,%s}\n' "$id" "$answer"
done
