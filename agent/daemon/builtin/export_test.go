package builtin

// Crash ends the daemon, as a delayed start does if its port is in use.
func (d *Driver) Crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stop("it crashed")
}
