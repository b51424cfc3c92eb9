package client

// AgeHeader is the response header of a stale answer. It says how many seconds ago the member's state was
// last known to be current.
const AgeHeader = "roster-age"

// UnknownAge is the value of AgeHeader from a member whose state is still empty.
const UnknownAge = "unknown"

// OwnStateKey is the metadata key with which a read asks for the state of the member that it calls. Without
// it, a member that is catching up passes the read to another one. The value does not matter.
const OwnStateKey = "roster-own-state"
