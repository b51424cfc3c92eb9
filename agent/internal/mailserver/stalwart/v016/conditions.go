package v016

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"

	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis"
)

// StartFault returns the error that Arguments would return with these variables. It changes nothing.
func (v *Series) StartFault(ctx context.Context, p local.Process, variables map[string]string) error {
	_, err := v.hostnameWith(variables)
	_, unreadable := admin.ReadPassword(v.Config.GetPasswordFile())
	if err = cmp.Or(err, unreadable, v.jsonFault()); err != nil || p.PID == 0 {
		return err
	}
	a := v.processAPI(p)
	all, err := a.listeners(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil { // the check reports a lost database or a refused login
		_, a.listenerFault = v.listenersToCreate(all)
	}
	return a.listenerFault
}

// jsonFault returns an error for a config that Stalwart cannot parse.
func (v *Series) jsonFault() error {
	text, err := os.ReadFile(v.Config.GetConfig())
	if err == nil {
		err = json.Unmarshal(text, new(object))
	}
	if err != nil {
		return fmt.Errorf("%s: %w: correct this file", v.Config.GetConfig(), err)
	}
	return nil
}

// listenersToCreate returns the listeners that a start must add to those in the database.
func (v *Series) listenersToCreate(all []local.Listener) ([]local.Listener, error) {
	wanted, err := local.MissingListeners(all, v.Spec.Services, true)
	if err != nil {
		return nil, err
	}
	for _, instance := range []string{"a", "b"} {
		wanted = append(wanted, local.Listener{Name: managementListener + instance, Protocol: "http", Bind: []string{"127.0.0.1:" + strconv.Itoa(v.Port(instance))}})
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
