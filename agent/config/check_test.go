package config

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/mailserver"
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
		cfg, _ := Check(d, spec, mailserver.Server{driver})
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

func TestOnlyACommandThatNeedsNoDaemonIsAnIdleCheck(t *testing.T) {
	for keys, want := range map[string]bool{
		"preset: postfix":  false,
		"preset: cyrus":    true,
		"preset: radicale": true,
		"preset: apache":   false,
		"preset: dovecot":  false,
		"preset: dovecot, check: {command: [mountpoint, /mail]}": true,
		"preset: dovecot, check: {user: ann, password_file: p}":  false,
	} {
		raw := &filev1.AgentConfig{}
		configFile.Read("agent.yaml", []byte("daemons: [{"+keys+"}]"), raw)
		cfg := configOf(raw, "/")
		if _, has := IdleCheck(cfg.Daemons[0], nil); has != want {
			t.Errorf("%s: has one: %t", keys, has)
		}
	}
}
