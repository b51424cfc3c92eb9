package platform

import (
	"errors"
	"fmt"
	"strings"

	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/internal/users/usergroup"
)

func agentCheck(h *platform.Host) (string, error) { return h.Try(`"$ROSTER" agent check -o json`) }

// allHave returns the first text that lacks a word, as an error.
func allHave(word string, texts ...string) error {
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), word) {
			return errors.New(text)
		}
	}
	return nil
}

func (p *fixture) awaitNotice(code string) {
	p.T.Helper()
	cluster.Until(p.T, platform.Bound, "status names "+code, func() error { return allHave(code, p.CLI("status", "-o", "json").Stdout) })
}

// tryEdits shows that the command and status pass on what the agent's own tests show for each reload.
func (p *fixture) tryEdits() {
	const stops, gap, fails = usergroup.WarnReloadStops, usergroup.WarnReloadAddsGap, usergroup.WarnReloadFails
	p.turnUsersOn()
	h, t := p.Hosts[0], p.T
	add := func(lines string) string { return fmt.Sprintf("printf %q >>dovecot.conf", lines+"\n") }
	pid := h.Sh("cat /run/dovecot/master.pid; cp /etc/dovecot/{dovecot,local}.conf /run")
	for _, edit := range []struct{ command, warning string }{
		{add("mail_max_userip_connections = 20"), ""},
		{add("auth_mechanisms = plain cram-md5"), gap},
		{add("mail_fsink = always"), fails},
		{"sed -i '/^passdb /{n;d}' local.conf", gap},
		{"sed -i '/^userdb /{n;d}' local.conf", stops},
		{add("auth_verbose = yes"), ""},
		{"sed -i /dovecot-quota.conf/d dovecot.conf", gap},
		{"sed -i /dovecot-users.conf/d dovecot.conf", stops},
		{add("doveadm_password ="), gap},
		{add("namespace all {\ntype = public\nprefix = all.\n}"), stops},
	} {
		h.Sh("cd /etc/dovecot; " + edit.command)
		out, err := agentCheck(h)
		if (err == nil) != (edit.warning == "") || !strings.Contains(out, edit.warning) {
			t.Errorf("after %s, want %q: %v\n%s", edit.command, edit.warning, err, out)
		}
		if edit.warning != "" {
			p.awaitNotice(edit.warning)
			plan := p.CLI("maintenance", "run", "--nodes", h.Name, "--yes") // it prints a refusal only as text
			if plan.Code == 0 || allHave("do not reload", plan.String()) != nil {
				t.Errorf("after %s, a maintenance is not refused: %s", edit.command, plan)
			}
		}
		h.Sh("cp /run/{dovecot,local}.conf /etc/dovecot")
	}

	h.Sh(`postconf -M 'lda/unix=lda unix - n n - - pipe user=vmail argv=/usr/lib/dovecot/dovecot-lda -d ${recipient}'
		postconf 'transport_maps=inline:{old.test=lda}'`)
	p.awaitNotice(usergroup.WarnDoubt)
	cluster.Until(t, platform.Bound, "status is OK although the health is unknown", p.StatusOK)
	_, err := agentCheck(h)
	p.Must(err)
	h.Sh("postconf virtual_transport=lda")
	p.awaitNotice(usergroup.WarnGap)
	if _, err := agentCheck(h); err == nil || p.StatusOK() == nil {
		t.Error("agent check or status accepts dovecot-lda")
	}
	p.Must(p.ClientOf(h.Net.Address).Save(ann))
	if h.Sh("cat /run/dovecot/master.pid") != pid {
		t.Error("Dovecot was stopped")
	}
}
