package strictyaml_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

func TestTheFixForTextInPlaceOfAListHasItsEntries(t *testing.T) {
	for text, want := range map[string][]string{
		`systemctl reload dovecot`:              {"systemctl", "reload", "dovecot"},
		`fence_ipmilan -o off -n {node} -u 623`: {"fence_ipmilan", "-o", "off", "-n", "{node}", "-u", "623"},
		`fence --name="mail 1" 'a b' --on=a,b`:  {"fence", "--name=mail 1", "a b", "--on=a,b"},
		`postfix check && postfix reload`:       {"sh", "-c", "postfix check && postfix reload"},
		`m1:7401, m2:7401`:                      {"m1:7401", "m2:7401"},
		`true`:                                  {"true"},
	} {
		fault, _ := errors.AsType[*strictyaml.Error](schema.Read("a.yaml", []byte("fence: "+text), &filev1.AgentConfig{}).Err())
		config := &filev1.AgentConfig{}
		err := schema.Read("a.yaml", []byte("fence: "+strings.TrimPrefix(fault.Fix, "write ")), config).Err()
		if err != nil || !slices.Equal(config.GetFence(), want) {
			t.Errorf("%s: %s gives %q, %v", text, fault.Fix, config.GetFence(), err)
		}
	}
}

func TestTheFixForAnIPv6AddressHasItInQuotes(t *testing.T) {
	for file, address := range map[string]string{
		`balancer: {allow: [[fd00::1]]}`:   "fd00::1",
		`balancer: {listen: [::]:7410}`:    "[::]:7410",
		`members: [[2001:db8::1]:7401]`:    "[2001:db8::1]:7401",
		"members:\n  - [2001:db8::1]:7401": "[2001:db8::1]:7401",
	} {
		fault, ok := errors.AsType[*strictyaml.Error](schema.Read("a.yaml", []byte(file), &filev1.AgentConfig{}).Err())
		if !ok || fault.Rule != strictyaml.RuleQuote || !strings.Contains(fault.Fix, `"`+address+`"`) {
			t.Errorf("%s: %v", file, fault)
		}
	}
}
