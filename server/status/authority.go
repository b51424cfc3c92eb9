package status

import "roster/proto/reasons"

// missingAuthority reports a cluster that runs without certificates, unless it was created for that.
func (t *sources) missingAuthority() []*problem {
	if !t.in.OpenToHost || t.in.State.Cluster().GetNoCertificates() {
		return nil
	}
	return []*problem{fault(reasons.New(reasons.NoCertificates))}
}
