package rules

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/expr"
)

// Totals count in millionths, so that sums of prices are exact. An amount or a sum stops at full, which is above every
// limit, and of which two still fit an int64.
const (
	unit = 1e6
	full = 2 * company.MaxTotal * unit
)

// ErrTotalReached is the error of Charge. Other calls were charged since the verdict, so check the call again.
var ErrTotalReached = errors.New("a total of the seat's rules has been reached")

// Charge returns a total with a call's amount added. A period begins anew only when a later one is charged, so a holder
// whose clock is behind cannot empty it.
func Charge(total events.TotalCounted, c events.TotalCharge) (events.TotalCounted, error) {
	if c.Until.After(total.Until) {
		total.Sum, total.Until = 0, c.Until
	}
	total.Key, total.Sum = c.Key, min(total.Sum+c.Amount, full)
	if c.Limit != nil && total.Sum > *c.Limit {
		return total, ErrTotalReached
	}
	return total, nil
}

// Full returns a total that has passed every limit, in any period.
func Full(key string) events.TotalCounted {
	return events.TotalCounted{Key: key, Sum: full, Until: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
}

// Refund undoes Charge for a call that was certainly not made.
func Refund(total events.TotalCounted, c events.TotalCharge) events.TotalCounted {
	if total.Until.Equal(c.Until) && total.Sum < full {
		total.Sum = max(0, total.Sum-c.Amount)
	}
	return total
}

// charge adds to the verdict what the call counts for a rule's total, and reports whether that passes one of its limits.
// An amount that cannot be evaluated fills the total, and unknown says why. limited: the call may not pass the limits.
func (v *Verdict) charge(c company.Company, rule company.CallRule, call Call, in expr.Input, limited bool) (passes bool, unknown error) {
	amount, unknown := amountOf(*rule.Total, in)
	for _, l := range rule.Total.Limits {
		limit := millionths(l.Max)
		charge := events.TotalCharge{Key: keyOf(rule, l, call.Requester), Amount: amount, Limit: &limit}
		if unknown != nil {
			charge.Amount = limit
		}
		_, until := l.Window.Bounds(call.At, c.Location())
		charge.Until = until.UTC()
		var total events.TotalCounted
		if call.Total != nil {
			total = call.Total(charge.Key)
		}
		if _, err := Charge(total, charge); err != nil {
			passes = true
		}
		if !limited {
			charge.Limit = nil
		}
		v.add(charge)
	}
	return passes, unknown
}

// add charges a total once, even if several rules limit it.
func (v *Verdict) add(c events.TotalCharge) {
	i := v.totalOf(c.Key)
	if i < 0 {
		v.Totals = append(v.Totals, c)
		return
	}
	same := &v.Totals[i]
	same.Amount = max(same.Amount, c.Amount)
	if same.Limit == nil || c.Limit != nil && *c.Limit < *same.Limit {
		same.Limit = c.Limit
	}
}

func amountOf(t company.Total, in expr.Input) (int64, error) {
	if t.Of == "" {
		return unit, nil
	}
	amount, err := expr.Number(t.Of, in)
	return millionths(amount), err
}

// millionths is 0 for a negative amount, and at least 1 for a positive one.
func millionths(amount float64) int64 {
	if amount <= 0 {
		return 0
	}
	return int64(min(max(1, math.Round(amount*unit)), full))
}

// keyOf names the row of a total. It leaves out the limit and the effect, so that a new limit goes on from the old sum.
// All who are not verified have no user, and so share a row.
func keyOf(rule company.CallRule, l company.TotalLimit, who events.Requester) string {
	parts := []string{rule.Tool, rule.When, rule.Total.Of, l.Window.String()}
	if rule.Total.PerUser {
		parts = append(parts, who.Issuer, who.User)
	}
	return events.RowKey(events.DigestAll(parts...))
}

func describeTotal(t company.Total) string {
	limits := make([]string, len(t.Limits))
	for i, l := range t.Limits {
		limits[i] = fmt.Sprintf("%s a %s", strconv.FormatFloat(l.Max, 'f', -1, 64), l.Window)
	}
	per := "seat"
	if t.PerUser {
		per = "user"
	}
	return fmt.Sprintf("a total of %s per %s (%s)", cmp.Or(t.Of, "calls"), per, strings.Join(limits, ", "))
}
