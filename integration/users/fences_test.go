package users

import (
	"strings"
	"testing"

	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

// board is the config of OpenIPMI's simulator. It listens on the loopback of a container.
const board = `name "board"
set_working_mc 0x20
  startlan 1
    addr 127.0.0.1 623
    priv_limit admin
    allowed_auths_admin md5
    guid 000102030405060708090a0b0c0d0e0f
  endlan
  chassis_control "/root/chassis"
  user 2 true "roster" "IPMI-PASSWORD" admin 10 md5
`

const boardCommands = `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 1 1 1 0x9f 1 1
mc_enable 0x20
`

const chassis = `#!/bin/sh
case "$1 $2" in
  "get power") echo "power:$(cat /root/power)" ;;
  "set power") echo "$3" >/root/power ;;
esac
`

// machines is the state with which libvirt's test driver begins each connection: running, paused and off.
const machines = `<node xmlns:test="http://libvirt.org/schemas/domain/test/1.0">
<domain type="test"><name>mail-2</name><memory>1024</memory><os><type>hvm</type></os></domain>
<domain type="test"><name>mail-3</name><memory>1024</memory><os><type>hvm</type></os><test:runstate>3</test:runstate></domain>
<domain type="test"><name>mail-4</name><memory>1024</memory><os><type>hvm</type></os><test:runstate>5</test:runstate></domain>
</node>`

// fails runs commands that must fail, and returns their output.
func (h *host) fails(script string) string {
	h.t.Helper()
	out, err := h.try(script)
	if err == nil {
		h.t.Errorf("this must fail on %s: %s\n%s", h.name, script, out)
	}
	return out
}

func TestTheFencesOfTheManualWorkWithTheirRealPrograms(t *testing.T) {
	require.Slow(t)
	require.Fences(t)
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	h := s.boot("/", "mail-1")
	h.addTo("/etc/hosts", "127.0.0.1 mail-2-ipmi.example.org")
	for name, text := range map[string]string{"board": board, "commands": boardCommands, "chassis": chassis, "power": "1", "machines": machines} {
		h.write("/root/"+name, text)
	}
	h.sh("chmod +x chassis; systemd-run --unit board ipmi_sim -n -c /root/board -f /root/commands -s /root")
	var forHypervisor manual.GuideBlock
	for _, b := range guideBlocks(t) {
		if b.Section == hypervisorSection {
			forHypervisor = b
		} else if b.File == "/etc/roster/fence" {
			h.write(b.File, b.Text)
		} else if strings.Contains(b.Text, "IPMI-PASSWORD") {
			h.sh(b.Text)
		}
	}
	const test, fence = "/etc/roster/fence status ", "/etc/roster/fence off "
	h.until(test + "mail-2")
	h.sh("sed -i s/IPMI/WRONG/ /etc/roster/ipmi-password")
	t.Log(h.fails(test + "mail-2"))
	h.fails(fence + "mail-2")
	h.sh("sed -i s/WRONG/IPMI/ /etc/roster/ipmi-password; grep -x 1 power")
	h.sh(fence + "mail-2; grep -x 0 power")
	h.sh(fence + "mail-2")
	h.sh("systemctl stop board") // as without power
	h.fails(fence + "mail-2")

	const hypervisor = "qemu+ssh://root@kvm.example.org/system"
	if !strings.Contains(forHypervisor.Text, hypervisor) {
		t.Fatalf("the script names another hypervisor:\n%s", forHypervisor.Text)
	}
	h.write(forHypervisor.File, strings.ReplaceAll(forHypervisor.Text, hypervisor, "test:///root/machines"))
	h.sh(test + "mail-2")
	h.fails(test + "mail-4")
	h.sh(fence + "mail-2; " + fence + "mail-3; " + fence + "mail-4")
	h.fails(fence + "mail-9")
	h.sh("rm machines")
	h.fails(test + "mail-2")
	h.fails(fence + "mail-2")
}
