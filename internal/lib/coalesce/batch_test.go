package coalesce_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/lib/coalesce"
)

func TestItemsThatWaitShareABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var batches [][]int
		answer := make(chan struct{})
		b := coalesce.NewBatcher(func(_ context.Context, items []int) []int {
			batches = append(batches, items)
			<-answer
			return items
		})

		impatient, leave := context.WithCancel(t.Context())
		for i, ctx := range []context.Context{t.Context(), t.Context(), impatient, t.Context()} {
			go func() {
				if got, err := b.Do(ctx, i); (err != nil) != (ctx == impatient) || err == nil && got != i {
					t.Errorf("item %d: got %d, %v", i, got, err)
				}
			}()
			synctest.Wait()
		}

		leave()
		synctest.Wait()
		close(answer)
		synctest.Wait()

		if got := fmt.Sprint(batches); got != "[[0] [1 3]]" {
			t.Errorf("the batches are %s", got)
		}
	})
}
