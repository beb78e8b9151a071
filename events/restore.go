package events

// RestoreActor is the actor of the events that a restore adds, among them the fences of the leases that were held.
const RestoreActor = "restore"
