package graph

import (
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/internal/mail/intake"
)

// resolver answers every field that is more than its parent's value.
type resolver struct {
	deps      *Deps
	intake    *intake.Intake
	code      coder
	costly    *gate // the same as the queries'
	readers   *gate // subscribers that read the log
	lookers   *gate // callers outside queries that find out what a mail waits for
	documents *documents
	shown     shownEvents

	waiters     *quota // for a completion
	operators   *quota
	subscribers *quota
	unread      *quota // the same as the answers'
}

type (
	queryResolver    struct{ *resolver }
	mutationResolver struct{ *resolver }
)

var _ generated.ResolverRoot = (*resolver)(nil)

func (r *resolver) Caller() generated.CallerResolver { return callerResolver{} }
func (r *resolver) CompanyRevision() generated.CompanyRevisionResolver {
	return revisionResolver{r}
}
func (r *resolver) Fleet() generated.FleetResolver       { return fleetResolver{r.deps} }
func (r *resolver) Mutation() generated.MutationResolver { return mutationResolver{r} }
func (r *resolver) Node() generated.NodeResolver         { return nodeResolver{r.deps} }
func (r *resolver) Query() generated.QueryResolver       { return queryResolver{r} }
func (r *resolver) Seat() generated.SeatResolver         { return seatResolver{r.deps} }
func (r *resolver) Tenure() generated.TenureResolver     { return tenureResolver{} }
func (r *resolver) Subscription() generated.SubscriptionResolver {
	return subscriptionResolver{r}
}
