package review

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// pagesTimeout is how long the estate is waited for, for all seats together.
const pagesTimeout = 3 * time.Second

// addDocuments warns of each entry that the file adds to a role's documents, and that matches no page.
func (v Reviewer) addDocuments(ctx context.Context, r *Report, before, after company.Company) {
	ctx, cancel := context.WithTimeout(ctx, pagesTimeout)
	defer cancel()

	for _, role := range after.Roles {
		inForce, _ := before.Role(role.Handle)
		path := "roles[" + role.Handle + "].documents"

		for _, prefix := range role.Documents {
			if slices.Contains(inForce.Documents, prefix) {
				continue
			}

			switch has, err := v.HasPages(ctx, prefix); {
			case err != nil:
				r.Unchecked = append(r.Unchecked, company.Problem{Path: path, Message: "whether " + prefix + " has pages: " + err.Error()})
			case !has:
				fix := "correct the name, or add them with tenure page sync"
				r.Warnings = append(r.Warnings, company.Problem{Path: path, Message: prefix + " has no pages to answer from", Fix: fix})
			}
		}
	}
}
