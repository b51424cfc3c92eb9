package local

// Facts are the properties of Stalwart's config that decide how it can run.
type Facts struct {
	// AlwaysSends is true if Stalwart may send mail whenever it runs. It is true if no other
	// node can read the queue, and always for 0.16: without the task, that version still
	// sends what it accepts itself.
	AlwaysSends bool
	// SharedStore is true if several processes can use the store at the same
	// time.
	SharedStore bool
	// Is016 is false for 0.15.
	Is016 bool
	// OwnPaths is true if the operator's config already has rules for HTTP paths.
	OwnPaths bool
	// RocksDB is the folder of the store of 0.16, if that is a RocksDB.
	RocksDB string
}

// HasTasks reports whether a process can leave sending and background tasks to others, by its role.
func (f Facts) HasTasks() bool { return f.Is016 && f.SharedStore }

// Series returns the series of Stalwart that can read the config.
func (f Facts) Series() string {
	if f.Is016 {
		return "0.16"
	}
	return "0.15"
}
