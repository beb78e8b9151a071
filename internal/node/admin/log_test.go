package admin_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

func TestCommandsLogNoConversation(t *testing.T) {
	var log strings.Builder
	admin.LogCommand(t.Context(), slog.New(slog.NewTextHandler(&log, nil)), "kim-lee")
	if got := log.String(); strings.Contains(got, "kim-lee") || !strings.Contains(got, "conversation="+events.RowKey("kim-lee")) {
		t.Errorf("logged %s", got)
	}
}
