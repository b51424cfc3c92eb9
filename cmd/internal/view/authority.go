package view

import (
	"fmt"
	"strings"

	"roster/cmd/internal/word"
	"roster/proto/duration"
	v1 "roster/proto/roster/v1"
)

// Authority returns the cluster's certificate authorities, and what a replacement waits
// for.
func Authority(look Look, a *v1.GetAuthorityResponse) string {
	t := look.table("AUTHORITY", "ENDS", "ISSUES")
	for _, one := range a.GetAuthorities() {
		t.Row(one.GetFingerprint()[:min(12, len(one.GetFingerprint()))], word.Time(one.GetExpireTime()), word.YesNo(one.GetIssues()))
	}
	var out strings.Builder
	out.WriteString(t.String())
	fmt.Fprintf(&out, "Certificates are valid for %s.\n", duration.Text(a.GetValidity().AsDuration()))
	for _, waiting := range []struct {
		who   string
		names []string
	}{{"members", a.GetWaitingMembers()}, {"nodes", a.GetWaitingNodes()}, {"users", a.GetWaitingUsers()}} {
		if len(waiting.names) > 0 {
			fmt.Fprintf(&out, "These %s do not have the newest certificate yet: %s.\n", waiting.who, ids(waiting.names))
		}
	}
	if end := a.GetEndTime(); end != nil {
		fmt.Fprintf(&out, "The old authority is trusted until %s, for users who have not renewed their certificate.\n", word.Time(end))
	}
	return out.String()
}
