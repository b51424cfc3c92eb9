package local

// WhyNotOverlap returns why a new process cannot take the place of p without other effects, or "".
func (st *Stalwart) WhyNotOverlap(p Process) string {
	switch {
	case !st.owns(p):
		return "`driver: stalwart` does not own this process"
	case !st.Overlap:
		return "a restart would close its ports"
	case !p.RunsFile(st.Config.GetProgram()):
		return "a new process would run another program file"
	case !p.Ours() && p.UnitRestarts():
		return "its unit needs Restart=no, or it starts a second Stalwart"
	}
	return ""
}

// owns reports whether the driver has started a process, or has adopted it and saved its environment.
func (st *Stalwart) owns(p Process) bool {
	if st.IsForeign() {
		return false
	}
	serving := st.Processes.Serving()
	return serving != nil && serving.ID == p.ID && !st.NeedsTakeOver(p)
}
