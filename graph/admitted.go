package graph

import (
	"context"

	"github.com/99designs/gqlgen/graphql"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/graph/model"
)

// admittedKey holds a function that checks the request's token or session again.
type admittedKey struct{}

// stillAdmitted reports whether the caller's token is valid now. Whatever waits checks it before it answers.
func stillAdmitted(ctx context.Context) bool { return ctx.Value(admittedKey{}).(func() bool)() }

var errWithdrawn = &model.Error{
	Code:    model.Unauthenticated,
	Message: "the token or session stopped being valid while the request waited; ask with a valid one",
}

// whileAdmitted runs each mutation of an operation only if the token is still valid: the one before it may have
// waited for minutes.
func whileAdmitted(ctx context.Context, next graphql.RootResolver) graphql.Marshaler {
	if graphql.GetOperationContext(ctx).Operation.Operation == ast.Mutation && !stillAdmitted(ctx) {
		graphql.AddError(ctx, errWithdrawn)
		return graphql.Null
	}
	return next(ctx)
}
