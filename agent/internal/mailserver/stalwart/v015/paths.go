package v015

import (
	"context"
	"maps"
	"net/url"
	"strings"

	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
)

const pathRules = "http.allowed-endpoint."

// pathRules returns the path rules for the wanted set.
func (v *Series) pathRules() (settings, error) {
	source, err := v.source()
	if err != nil {
		return nil, err
	}
	s, err := source.forRoster(v.Spec.Services, v.Opened(v.Spec.Names()), true)
	maps.DeleteFunc(s, func(key, _ string) bool { return !strings.HasPrefix(key, pathRules) })
	return s, err
}

func (a api) pathRules(ctx context.Context) (s settings, ours bool, err error) {
	s, err = a.settings(ctx, url.Values{"prefixes": {pathRules + ",roster"}})
	return s, s[sourceKey] != "", err
}

// Refused returns the services that a process refuses on the port of JMAP and WebDAV.
func (v *Series) Refused(ctx context.Context, c admin.Client) ([]string, error) {
	a := api{c}
	now, ours, err := a.pathRules(ctx)
	if err != nil || !ours {
		return nil, err
	}
	rules, err := v.pathRules()
	var refused []string
	for service, path := range local.Paths {
		for key, condition := range rules {
			rule, is := strings.CutSuffix(key, ".if")
			if is && strings.HasSuffix(condition, "'"+path+"')") && now[key] == condition && now[rule+".then"] != "200" {
				refused = append(refused, service)
			}
		}
	}
	return refused, err
}

// SwitchPaths changes the path rules of this node. It does nothing if the
// process uses the operator's own file, which has no such rules.
func (v *Series) SwitchPaths(ctx context.Context, c admin.Client) error {
	a := api{c}
	now, ours, err := a.pathRules(ctx)
	if err != nil || !ours {
		return err
	}
	rules, err := v.pathRules()
	if err != nil {
		return err
	}
	var values [][2]string
	for key, value := range rules {
		if now[key] != value {
			values = append(values, [2]string{key, value})
		}
	}
	if len(values) == 0 {
		return nil
	}
	// The driver assumes that stored settings are in effect, so the write below must be
	// followed by a successful reload. Reload once first, to find errors in other
	// settings. Then ignore cancellation, so that a newer set cannot interrupt the change.
	if err := a.reload(ctx); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if err := a.insert(ctx, "", values); err != nil {
		return err
	}
	return a.reload(ctx)
}
