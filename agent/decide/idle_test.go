package decide

import (
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

func TestADrainDoesNotRestartADaemonThatHasUsers(t *testing.T) {
	owner := func(services ...Service) Daemon {
		d := with(services...)
		d.Mode, d.Need = v1.ChangeMode_CHANGE_MODE_RESTART, Need{Why: "users", Sure: true, HasUsers: true}
		return d
	}
	imap, waits := has("imap", Request{}, closed), Choice{Mode: closed, Drains: true}
	pop3Drains := has("pop3", Request{Wanted: v1.Wanted_WANTED_DRAINING}, closed, drainsFor(time.Hour, 0))
	pop3Serves := has("pop3", Request{Wanted: v1.Wanted_WANTED_SERVING}, open)
	checkSteps(t, map[string]stepCase{
		"its last service":       {owner(imap), Keep, waits},
		"another one drains":     {owner(imap, pop3Drains), Keep, waits},
		"another one stays":      {owner(imap, pop3Serves), Change, Choice{}},
		"the users have moved":   {owner(imap).and(func(d *Daemon) { d.Need = Need{} }), Change, Choice{}},
		"the gate needs no wait": {owner(imap).and(func(d *Daemon) { d.Mode = v1.ChangeMode_CHANGE_MODE_GATE }), Change, Choice{}},
		"its guard is missing":   {owner(imap).and(func(d *Daemon) { d.Unsafe = "no guard" }), Change, Choice{}},
	})
}
