// Package history owns the format of the checker's log, and reads and writes it. It
// must not know how endpoints are dialled or how a log is judged, and it imports no
// package of Roster.
//
// A log is a file of JSON lines. Each line is one Record, and lines are only appended.
// Times are seconds since the watch began, from a monotonic clock, so a change of the
// wall clock has no effect.
//
// Many goroutines may use a Writer at the same time. Read needs no lock.
package history

// Kind is the type of a record.
type Kind string

const (
	// KindStart is the first line. It has the targets, the interval and the heartbeat.
	KindStart Kind = "start"
	// KindChange means that the answer of a target has changed. The first dial of each
	// target is a change too.
	KindChange Kind = "change"
	// KindMark is a statement of the test: see the Mark constants.
	KindMark Kind = "mark"
	// KindLooked shows, once a second, that every target was dialled.
	KindLooked Kind = "looked"
	// KindNote is a note for readers. The judge ignores it.
	KindNote Kind = "note"
	// KindEnd is the last line of a complete log.
	KindEnd Kind = "end"
)

// Mark is the type of a statement that a test adds to the log.
type Mark string

const (
	// MarkFloors sets the floors in force from now on. A service that it does not name
	// has no floor.
	MarkFloors Mark = "floors"
	// MarkFault means that the test is about to break these nodes.
	MarkFault Mark = "fault"
	// MarkHealed means that the test has repaired these nodes.
	MarkHealed Mark = "healed"
	// MarkApplied means that a topology was applied. It is a note for readers.
	MarkApplied Mark = "applied"
	// MarkExpect has the exact number of nodes that should answer for each service. For
	// a service that it does not name, no node should answer.
	MarkExpect Mark = "expect"
	// MarkRepair says whether the cluster must repair without an operator from now on:
	// it has a leader, repair is automatic, nothing is frozen, and it is not in safe mode.
	// Text is "on" or "off". Nodes are the nodes that repair may not use.
	MarkRepair Mark = "repair"
	// MarkStarted means that the cluster is starting Service, or that a start failed
	// with a stated reason. Nodes has the node of the start, if it is known.
	MarkStarted Mark = "started"
)

// Target is one address to dial.
type Target struct {
	Node    string `json:"node"`
	Service string `json:"service"`
	// Address is host:port.
	Address string `json:"address"`
	// Protocol is imap, smtp, jmap, webdav or tcp.
	Protocol string `json:"protocol"`
	// Path is the HTTP path for jmap and webdav. Empty: the default path of the
	// protocol.
	Path string `json:"path,omitempty"`
}

// Record is one line of the log.
type Record struct {
	// T is the time of the record, in seconds since the watch began. For a dial, it is
	// the end of the dial.
	T    float64 `json:"t"`
	Kind Kind    `json:"kind"`

	// Fields of KindStart.
	Wall      string   `json:"wall,omitempty"`
	Interval  float64  `json:"interval,omitempty"`
	Heartbeat float64  `json:"heartbeat,omitempty"`
	Targets   []Target `json:"targets,omitempty"`

	// Fields of KindChange.
	Node    string `json:"node,omitempty"`
	Service string `json:"service,omitempty"`
	Address string `json:"address,omitempty"`
	Answers bool   `json:"answers,omitempty"`
	// Began is when this dial began.
	Began float64 `json:"began,omitempty"`
	// Before is when the last dial with the previous answer began. 0 for a first dial.
	Before float64 `json:"before,omitempty"`
	// First is true for the first dial of a target.
	First bool   `json:"first,omitempty"`
	Error string `json:"error,omitempty"`

	// Fields of KindMark.
	Mark   Mark           `json:"mark,omitempty"`
	Counts map[string]int `json:"counts,omitempty"`
	Nodes  []string       `json:"nodes,omitempty"`
	Text   string         `json:"text,omitempty"`

	// Fields of KindLooked. Longest is the longest time from one dial of a target to
	// its next, and Address names this target. Dials counts the dials that ended.
	Longest float64 `json:"longest,omitempty"`
	Dials   int     `json:"dials,omitempty"`
}
