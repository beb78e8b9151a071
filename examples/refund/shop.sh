#!/bin/sh
# A stand-in for a shop's MCP server. Its one tool, refund, only says that it has refunded.
while read -r request; do
	case $request in
	*'"method":"initialize"'*) response='"result":{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"shop","version":"1"}}' ;;
	*'"method":"tools/list"'*) response='"result":{"tools":[{"name":"refund","description":"Refunds an order.","inputSchema":{"type":"object"}}]}' ;;
	*'"method":"tools/call"'*) response='"result":{"content":[{"type":"text","text":"refunded"}]}' ;;
	*'"method":"ping"'*) response='"result":{}' ;;
	*'"id":'*) response='"error":{"code":-32601,"message":"method not found"}' ;;
	*) continue ;;
	esac
	id=${request#*'"id":'}
	printf '{"jsonrpc":"2.0","id":%s,%s}\n' "${id%%,*}" "$response"
done
