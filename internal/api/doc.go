// Package api groups the packages below it, and has no code.
//
// This area owns other people's protocols over the API, such as OpenAI's chat and MCP, and the sign-in. Start reading
// at api/adapter. The GraphQL API itself is the package graph.
package api
