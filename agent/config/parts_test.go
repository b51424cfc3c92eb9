package config

import (
	"context"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

func TestTheConfigChoosesThePartsThatRun(t *testing.T) {
	try := func(context.Context, checkpart.Attempt) error { return nil }
	offered := []checkpart.Part{{Name: "usual", Try: try}, {Name: "second", Try: try}, {Name: "optional", Try: try, OptIn: true}}
	for _, c := range []struct {
		check *filev1.CheckConfig
		want  []string
	}{
		{nil, []string{"usual", "second"}},
		{&filev1.CheckConfig{Command: []string{"true"}}, []string{"usual", "second"}},
		{&filev1.CheckConfig{User: "u", Parts: map[string]bool{"usual": true}}, []string{"usual", "second"}},
		{&filev1.CheckConfig{Parts: map[string]bool{"second": false, "optional": true}}, []string{"usual", "optional"}},
	} {
		var got []string
		for _, p := range ChooseParts(&filev1.DaemonConfig{Check: c.check}, offered) {
			if p.MayNotFit != hasOwnCheck(&filev1.DaemonConfig{Check: c.check}) {
				t.Errorf("%v: %s only warns at first: %v", c.check, p.Name, p.MayNotFit)
			}
			if p.Try != nil {
				got = append(got, p.Name)
			} else if p.Does == "" {
				t.Errorf("%v: nothing says why %s is not tried", c.check, p.Name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v: %v run, want %v", c.check, got, c.want)
		}
	}
}

func TestWrongPartsAndRecipientsAreRefused(t *testing.T) {
	for check, want := range map[*filev1.CheckConfig]int{
		{Parts: map[string]bool{checkpart.Queue: false}, Recipient: "ann+tag@example.org"}: 0,
		{Parts: map[string]bool{"envelop": false}}:                                         1,
		{Recipient: "ann"}:                             0,
		{Recipient: "ann@"}:                            1,
		{Recipient: "@example.org"}:                    1,
		{Recipient: "ann@example.org,ben@example.org"}: 1,
		{Recipient: "ann@example.org>\r\nDATA"}:        1,
	} {
		c := &checker{}
		if c.checkParts(&filev1.DaemonConfig{Check: check}, strictyaml.Path{}); len(c.Findings) != want {
			t.Errorf("%v: %v", check, c.Findings)
		}
	}
}

// Released presets filled in `check`, so a Go program may change its interval without making the section.
func TestAProgramMayChangeTheIntervalOfAPresetsCheck(t *testing.T) {
	for _, name := range []string{"dovecot", "postfix"} {
		d := &filev1.DaemonConfig{Preset: name}
		applyPreset(d, false, &strictyaml.Schema{})
		if d.GetCheck() == nil {
			t.Fatalf("%s has no section", name)
		}
		d.Check.Interval = durationpb.New(time.Minute)
		_, hasOwn := Check(d, daemon.Spec{}, nil)
		if part := ChooseParts(d, []checkpart.Part{{}})[0]; hasOwn || part.Interval != time.Minute || part.MayNotFit {
			t.Errorf("%s: its own check: %v; a part: %+v", name, hasOwn, part)
		}
	}
}
