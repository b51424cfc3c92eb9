package postfix

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/users/usergroup"
)

func TestAnEntryOfMasterCountsOnlyIfMailCanReachIt(t *testing.T) {
	master := postconf.Services{
		{Name: "dovecot", Type: "unix", Program: "pipe", Command: "lda"},
		{Name: "quota", Type: "unix", Program: "spawn", Command: "policy"},
	}
	lda := []string{"lda"}
	for _, c := range []struct {
		name, value string
		want        usergroup.Calls
	}{
		{"virtual_transport", "lmtp:unix:private/dovecot", usergroup.Calls{}},
		{"virtual_transport", "dovecot:", usergroup.Calls{Commands: lda}},
		{"mailbox_transport", "dovecot", usergroup.Calls{PossibleCommands: lda}},
		{"transport_maps", "hash:/etc/postfix/transport", usergroup.Calls{PossibleCommands: lda}},
		{"mailbox_command", "lda", usergroup.Calls{PossibleCommands: lda}},
		{"a_class", "check_policy_service,unix:private/quota", usergroup.Calls{Commands: []string{"policy"}}},
		{"a_class", "check_policy_service { inet:mail:12340, timeout=5s }", usergroup.Calls{Policies: []string{"inet:mail:12340"}}},
	} {
		if diff := cmp.Diff(c.want, callsIn(c.value, postconf.Values{c.name: c.value}, master)); diff != "" {
			t.Errorf("%s = %s:\n%s", c.name, c.value, diff)
		}
	}
}
