package streams

import "github.com/seat-tenure/tenure/events"

// Chats holds what visitors of web chats see, and the flags on replies. It has no events.
const Chats events.Stream = "CHATS"

// What Chats keeps of a conversation.
const (
	ChatEntries = 200
	ChatDays    = 30
)
