package takeover

import (
	"testing"

	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/require"
)

// Each pair of commands makes a start fail, and repairs that. The process of the unit goes on serving.
var (
	replacedProgram = [2]string{"cd /usr/local/bin; ln stalwart old; cp old new; mv new stalwart", "cd /usr/local/bin; mv old stalwart"}
	closedConfig    = [2]string{"chgrp root /etc/stalwart/config.json", "chgrp mail /etc/stalwart/config.json"}
	takenPort       = [2]string{"systemd-run --unit=other --socket-property=ListenStream=127.0.0.1:18081 sleep 600", "systemctl stop other.socket"}
	// With the prefix !, the unit starts its next process as root. A copy of the unit does not.
	configOfRoot = [2]string{closedConfig[0] + `; printf '[Service]\nExecStart=\nExecStart=!/usr/local/bin/stalwart --config=/etc/stalwart/config.json\n' \
		>/etc/systemd/system/stalwart.service.d/root.conf; systemctl daemon-reload`, closedConfig[1]}
	renamedProperty = [2]string{"touch /shared/store/" + string(fakestalwart.RenamedListeners), "rm /shared/store/" + string(fakestalwart.RenamedListeners)}
)

// refusesJoin checks that a join fails, and leaves nothing.
func (h *host) refusesJoin(storage string) {
	h.Helper()
	out, err := h.try(h.joinCommand(storage))
	if h.Log(out); err == nil {
		h.Fatal("the join has succeeded")
	}
	h.sh("test -z $(ls -A /etc/roster); test ! -e /var/lib/roster/agent; test ! -e " + blockFile + `; [ "$(pgrep -x stalwart)" = "$(` + mainPID + `)" ]`)
}

func TestAJoinRefusesAStalwartThatItCouldNotStart(t *testing.T) {
	require.Long(t)
	h := boot(t, "")
	if h == nil {
		return
	}
	session := h.logIn()
	faults := [][2]string{replacedProgram, closedConfig, takenPort}
	if !h.stalwart.Real() {
		faults = append(faults, renamedProperty)
	}
	for _, fault := range faults {
		h.sh(fault[0])
		h.refusesJoin("postgresql-1")
		h.sh(fault[1])
	}
	h.sh(h.joinCommand("postgresql-1"))
	h.must(session.Do("NOOP"))
	h.sh(`curl -fsS -u 'boss@example.org:` + password + `' http://127.0.0.1:8080/jmap/ -o settings --json '{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],
		"methodCalls":[["x:NetworkListener/get",{},"0"], ["x:ClusterRole/get",{},"1"]]}'
		cat settings; grep -q :993 settings; test -z "$(grep roster- settings)"`)
}

func TestAJoinRefusesAnUnknownSeries(t *testing.T) {
	require.Long(t)
	needFake(t)
	h := boot(t, "")
	if h == nil {
		return
	}
	h.sh("systemctl stop stalwart; echo FAKE_VERSION=2.0.0 >>/usr/local/bin/stalwart; systemctl start stalwart")
	_ = h.logIn().Close()
	h.refusesJoin("postgresql-1")
}

func TestTheUnitKeepsAStalwartThatTheAgentCouldNotStart(t *testing.T) {
	require.Long(t)
	h := boot(t, "")
	if h == nil {
		return
	}
	h.join("postgresql-1")
	h.sh(configOfRoot[0] + "; roster node activate mail-1")
	h.until("roster node get -o json mail-1 | grep -q CANNOT_START")
	h.advises("roster agent give-back")
	if next := h.crash(); next != h.sh(mainPID) {
		t.Errorf("process %s does not belong to the unit", next)
	}
	// After a clean end, the unit does not restart Stalwart by itself.
	old := h.sh("pid=$(" + mainPID + "); kill $pid; echo $pid")
	h.until(`test ! -e /proc/` + old + `; [ "$(` + servingPID + `)" = "$(` + mainPID + `)" ]; test ! -e ` + blockFile)

	h.sh(configOfRoot[1])
	h.until("test -e " + blockFile)
	if h.crash(); h.sh(mainPID) != "0" {
		t.Error("the blocked unit has started a process")
	}
	h.settles()
}

func TestAStalwartThatCannotBeDrivenCanBeGivenBack(t *testing.T) {
	require.Long(t)
	for name, fault := range map[string]string{
		"a property has another name": renamedProperty[0],
		"no helper starts":            configOfRoot[0],
	} {
		t.Run(name, func(t *testing.T) {
			if fault == renamedProperty[0] {
				needFake(t)
			}
			h := boot(t, "")
			if h == nil {
				return
			}
			h.takeOver("postgresql-1")
			h.sh(fault + "; kill -9 $(" + servingPID + ")")
			h.advises("roster agent give-back")
			t.Log(h.sh("roster agent give-back --yes"))
			_ = h.logIn().Close()
			h.until(`[ "$(pgrep -x stalwart)" = "$(` + mainPID + `)" ]`)
		})
	}
}

func TestATrialLeavesAStoreInFilesToItsProcess(t *testing.T) {
	require.Long(t)
	needFake(t) // the real program would need its first settings there
	h := boot(t, `{"@type":"RocksDb", "path":"/var/lib/stalwart/data"}`)
	if h == nil {
		return
	}
	want, session := h.limits(h.sh(mainPID)), h.logIn()
	h.takeOver("local")
	h.must(session.Do("NOOP"))
	h.sh(`test -z "$(ls /var/cache | grep roster)"`)
	h.crash()
	h.confined(want)
}
