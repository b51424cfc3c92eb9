package sender

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"roster/proto/naming"
)

// differing has the cases in which the library's result is not that of the suite. It supports
// neither a slash in a name nor the macro %{p}, so these fail although they should pass.
var differing = []string{"a-colon-domain", "a-colon-domain-ip4mapped", "mx-colon-domain", "mx-colon-domain-ip4mapped", "p-macro-multiple"}

// scenario is one document of the suite, which the authors of pyspf maintain.
type scenario struct {
	Tests map[string]struct {
		Helo, Host, Mailfrom string
		Result               any
	}
	Zonedata map[string][]map[string]any
}

func texts(value any) (all []string) {
	list, is := value.([]any)
	if !is {
		list = []any{value}
	}
	for _, item := range list {
		all = append(all, fmt.Sprint(item))
	}
	return all
}

func (s scenario) host() *host {
	all := map[string][]string{}
	for name, records := range s.Zonedata {
		name = " " + naming.Absolute(name)
		for _, r := range records {
			for kind, value := range r {
				parts, key := texts(value), strings.Replace(kind, "AAAA", "A", 1)+name
				if kind == "MX" {
					parts = parts[1:]
				}
				all[key] = append(all[key], strings.Join(parts, ""))
			}
		}
		// By the rules of the suite, SPF stands for TXT unless the name has both.
		if own := all["TXT"+name]; own == nil {
			all["TXT"+name] = all["SPF"+name]
		} else if own[0] == "NONE" {
			delete(all, "TXT"+name)
		}
	}
	return &host{records: all}
}

func TestThePublicSuiteOfSPFAgrees(t *testing.T) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "blitiri.com.ar/go/spf").Output()
	must(t, err)
	text, err := os.ReadFile(strings.TrimSpace(string(dir)) + "/testdata/rfc7208-tests.yml")
	must(t, err)
	cases := 0
	for _, document := range strings.Split(string(text), "\n---\n")[1:] {
		var s scenario
		must(t, yaml.Unmarshal([]byte(document), &s))
		for name, c := range s.Tests {
			cases++
			got, why := checker{dns: s.host(), helo: c.Helo}.evaluate(t.Context(), net.ParseIP(c.Host), c.Mailfrom)
			if slices.Contains(texts(c.Result), string(got)) == slices.Contains(differing, name) {
				t.Errorf("%s: %s (%v), and the suite has %v", name, got, why, c.Result)
			}
		}
	}
	if t.Logf("%d of %d cases agree", cases-len(differing), cases); cases < 190 {
		t.Error("cases are missing")
	}
}

func TestSPFLooksUpOnlyTheFamilyOfTheSender(t *testing.T) {
	const four, six = "192.0.2.7", "2001:db8::1"
	for _, c := range []struct{ sender, terms, want string }{
		{six, "a:four.test a:four.test +all", "pass"},
		{six, "a:four.test a:four.test a:four.test +all", "permerror"},
		{four, "a:six.test a:six.test a:six.test +all", "permerror"},
		{six, "a:four.test EXISTS:four.test -all", "pass"},
		{six, "exists:six.test exists:six.test exists:six.test +all", "permerror"},
	} {
		h := &host{records: map[string][]string{"A four.test.": {four}, "A six.test.": {six}, "TXT a.test.": {"v=spf1 " + c.terms}}}
		if got, why := (checker{dns: h}).evaluate(t.Context(), net.ParseIP(c.sender), "a@a.test"); string(got) != c.want {
			t.Errorf("%v: %s (%v)", c, got, why)
		}
	}
}
