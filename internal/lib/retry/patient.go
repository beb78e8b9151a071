package retry

import "context"

type patientKey struct{}

// Patient marks work that costs more to begin again than to wait for, so that its requests wait longer for a busy
// broker. The mark ends with ctx, also in a context that was detached from it.
func Patient(ctx context.Context) context.Context { return context.WithValue(ctx, patientKey{}, ctx) }

// IsPatient reports whether ctx belongs to such work.
func IsPatient(ctx context.Context) bool {
	work, ok := ctx.Value(patientKey{}).(context.Context)
	return ok && work.Err() == nil
}
