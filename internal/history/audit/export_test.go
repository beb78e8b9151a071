package audit

// Unruled lists the events that no rule is about, with the reason.
var Unruled = unruled
