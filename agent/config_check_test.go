package agent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/check"
	"roster/agent/daemon"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// checkingDriver is a driver with its own check.
type checkingDriver struct {
	daemon.Driver
	check.Config
}

func (d checkingDriver) HealthCheck() check.Config { return d.Config }

func TestTheDriversPartWithoutALoginRunsBesideAnOperatorsLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := 0
		driver := checkingDriver{Config: check.Config{
			Func:         func(context.Context) error { panic("the operator's check replaces it") },
			WithoutLogin: func(context.Context) error { runs++; return nil },
		}}
		spec := daemon.Spec{Dir: t.TempDir(), Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{}}}}}
		d := &filev1.DaemonConfig{Check: &filev1.CheckConfig{User: "ann", PasswordFile: filepath.Join(spec.Dir, "missing")}}
		cfg, _ := Config{}.checkConfig(d, spec, driver)
		c, err := check.New(cfg, spec.Services)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _ = c.Run(ctx); runs == 0 || c.State().Status != check.Misconfigured {
			t.Errorf("it ran %d times, state %+v", runs, c.State())
		}
	})
}

func TestOnlyAnInspectionThatPassesEndsTheWaitAfterARefusedLogin(t *testing.T) {
	for command, waits := range map[string]bool{"true": false, "false": true} {
		dir := t.TempDir()
		src := fmt.Sprintf(`{node: n, dir: %s, members: ["127.0.0.1:7401"], daemons: [{name: mail, driver: exec, change_mode: restart,
  exec: {start: ["true"], stop: ["true"], status: ["true"]}, check: {command: [%q]}, services: [{name: imap}]}]}`, dir, command)
		cfg, err := parseConfig("agent.yaml", []byte(src), nil)
		if err != nil {
			t.Fatal(err)
		}
		refusal := filepath.Join(dir, "daemons", "mail", "check-refused")
		if err := os.MkdirAll(refusal, 0o755); err != nil {
			t.Fatal(err)
		}
		found, err := Inspect(t.Context(), cfg)
		if _, missing := os.Stat(refusal); err != nil || (missing == nil) != waits {
			t.Errorf("check %s: error %v, the refusal: %v, found %v", command, err, missing, found)
		}
	}
}
