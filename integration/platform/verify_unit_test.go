package platform

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/proto/reasons"
)

// bootOffice boots a host with Roster's program, its unit for a verifier, and the mail servers' authority.
func (p *fixture) bootOffice() *systemd.Host {
	files := map[string]string{
		"/usr/bin/roster":                               cluster.Binary(p.T),
		"/etc/roster/root.pem":                          filepath.Join(p.Shared, "root.pem"),
		"/usr/lib/systemd/system/roster-verify.service": "../../scripts/packages/units/roster-verify.service",
	}
	for to, from := range files {
		text, err := os.ReadFile(from)
		p.Must(err)
		files[to] = string(text)
	}
	office := systemd.Boot(p.T, p.Network.Host(), files)
	office.Run("chmod", "755", "/usr/bin/roster")
	return office
}

func verifyRecipe(t *testing.T, text string) string {
	t.Helper()
	for _, b := range manual.Read(t, "../..", "docs/operate/verify.md").Blocks {
		if strings.Contains(b.Text, text) {
			return strings.TrimSpace(b.Text)
		}
	}
	t.Fatalf("the page has no block with %q", text)
	return ""
}

// deliveringVerifiers returns an error unless status has so many verifiers, and mail has gone through for each.
func (p *fixture) deliveringVerifiers(count int) error {
	var status struct {
		Verifiers []struct {
			OK           bool
			DeliveryTime string `json:"delivery_time"`
		}
	}
	p.Must(p.JSON(&status, "status"))
	right := len(status.Verifiers) == count
	for _, v := range status.Verifiers {
		right = right && v.OK && v.DeliveryTime != ""
	}
	if !right {
		return fmt.Errorf("status has %+v", status.Verifiers)
	}
	return nil
}

// awaitVerifiersKnown waits until the first agent has saved so many addresses of verifiers.
func (p *fixture) awaitVerifiersKnown(count int) {
	cluster.Until(p.T, platform.Bound, fmt.Sprint("the agent knows ", count, " verifiers"), func() error {
		var known struct{ Verifiers []string }
		text, err := os.ReadFile(p.Hosts[0].Path("/var/lib/roster/agent/callers.json"))
		return errors.Join(err, json.Unmarshal(text, &known), unless(len(known.Verifiers) == count, string(text)))
	})
}

func TestOneCommandOfTheManualStartsAVerifierUnderItsUnit(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	p := start(t, platform.Options{Hosts: 1})
	if p == nil {
		return
	}
	office := p.bootOffice()
	enable := func(token string) string {
		command := strings.ReplaceAll(verifyRecipe(t, "verify enable"), "probe@example.org", probe)
		if token == "" {
			command = strings.Replace(command, "enable - ", "enable ", 1)
		}
		return manual.WithTokens(command, map[string]string{"viewer": token}) + " --name office --tls-ca root.pem"
	}
	const withPassword = `cd /etc/roster; umask 077; echo "$0" >probe.password; chown nobody probe.password; `

	office.Run("sh", "-c", withPassword+"! "+enable(p.Token("verifier"))+" && ! systemctl is-enabled roster-verify", "wrong-word")
	office.Run("sh", "-c", withPassword+enable("")+" && systemctl is-enabled roster-verify", accounts.Password)
	cluster.Until(t, platform.Bound, "mail has gone through", func() error { return p.deliveringVerifiers(1) })
	t.Log(p.CLI("status").OK(t), p.CLI("verify", "list").OK(t))
	p.awaitVerifiersKnown(1)

	stop, forget, _ := strings.Cut(verifyRecipe(t, "verify forget"), "\nroster ")
	office.Run("sh", "-c", stop)
	p.CLI(strings.Fields(strings.Replace(forget, "NAME", "office", 1))...).OK(t)
	p.Must(p.deliveringVerifiers(0))
	p.awaitVerifiersKnown(0)

	fill := strings.NewReplacer("ADDRESS", probe, "--via HOST", "--password-file probe.password --name office --tls-ca root.pem")
	commandFor := func(cause string) (command string) {
		cluster.Until(t, platform.Bound, "the item has the cause "+cause, func() (err error) { command, err = p.verifierItem(cause); return err })
		return "cd /etc/roster; " + fill.Replace(command)
	}
	office.Run("sh", "-c", "export ROSTER_TOKEN="+p.Token("verifier")+"; "+commandFor(reasons.VerifierMissing))
	commandFor("")
}

// verifierItem returns the command of doctor's item verifier, or an error unless it has that cause. Empty: none.
func (p *fixture) verifierItem(cause string) (string, error) {
	var list struct {
		Items []struct {
			Name, Command string
			Causes        []struct{ Code string }
		}
	}
	p.Must(json.Unmarshal([]byte(p.CLI("doctor", "-o", "json").Stdout), &list))
	for _, item := range list.Items {
		has := ""
		if len(item.Causes) > 0 {
			has = item.Causes[0].Code
		}
		if item.Name == "verifier" && has == cause {
			return item.Command, nil
		}
	}
	return "", fmt.Errorf("the checklist is %+v", list.Items)
}
