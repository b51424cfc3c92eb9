package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
)

// StartFault returns the error that Arguments would return with these variables. It changes nothing.
func (ctl *Control) StartFault(ctx context.Context, p local.Process, variables map[string]string) error {
	_, err := ctl.hostnameWith(variables)
	_, unreadable := admin.ReadPassword(ctl.Config.GetPasswordFile())
	if err = cmp.Or(err, unreadable, ctl.jsonFault()); err != nil || p.PID == 0 {
		return err
	}
	if err := ctl.domainFault(ctx, p); err != nil {
		return err
	}
	a := ctl.processAPI(ctx, p)
	all, err := a.listeners(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case err == nil:
		_, a.listenerFault = ctl.listenersToCreate(all)
	case errors.Is(err, registry.ErrUnknown): // the check reports a lost database or a refused login
		a.listenerFault = ctl.Undrivable(err)
	}
	return a.listenerFault
}

// jsonFault returns an error for a config that Stalwart cannot parse.
func (ctl *Control) jsonFault() error {
	text, err := os.ReadFile(ctl.Config.GetConfig())
	if err == nil {
		err = json.Unmarshal(text, new(object))
	}
	if err != nil && strings.HasSuffix(ctl.Config.GetConfig(), ".toml") {
		return ErrRetired
	}
	if err != nil {
		return fmt.Errorf("%s: %w: correct this file", ctl.Config.GetConfig(), err)
	}
	return nil
}

// listenersToCreate returns the listeners that a start must add to those in the database.
func (ctl *Control) listenersToCreate(all []local.Listener) ([]local.Listener, error) {
	wanted, err := local.MissingListeners(all, ctl.Spec.Services)
	if err != nil {
		return nil, err
	}
	for _, instance := range []string{"a", "b"} {
		wanted = append(wanted, local.Listener{Name: managementListener + instance, Protocol: "http", Bind: []string{"127.0.0.1:" + strconv.Itoa(ctl.Port(instance))}})
	}
	var missing []local.Listener
	for _, l := range wanted {
		at := slices.IndexFunc(all, func(o local.Listener) bool { return o.Name == l.Name })
		if at < 0 {
			missing = append(missing, l)
		} else if is := all[at]; is.String() != l.String() {
			return nil, diagnosis.Errorf("Stalwart's listener %s is %s, and this node needs %s; fix: change it back in Stalwart, and give all agents the same ports and `stalwart.management_port`",
				l.Name, is, l)
		}
	}
	return missing, nil
}
