package config

import (
	"slices"
	"strings"
	"testing"

	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

func TestAConfigThatAScriptHasExtendedIsStillRead(t *testing.T) {
	const own = "{name: own, driver: builtin, storage: db, services: [{name: imap, endpoints: [{host: 127.0.0.1, port: 1143}]}]}"
	found := &filev1.DaemonConfig{Name: "found", Driver: DriverBuiltin, Storage: "db", Services: []*filev1.ServiceConfig{
		{Name: "jmap", Endpoints: []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: 8080}}},
	}}
	// This is what the join of 0.5.0 wrote.
	written := string(strictyaml.Format(&filev1.AgentConfig{Node: "mail-1", Dir: t.TempDir()})) +
		"# Generated. If the file has this key a second time, that one counts: daemons\n" +
		string(strictyaml.Format(&filev1.AgentConfig{Daemons: []*filev1.DaemonConfig{found}})) +
		"# End of the generated lines.\n"
	for name, c := range map[string]struct {
		text string
		// want are the names of the daemons. nil means that the config is refused.
		want []string
	}{
		"nothing":               {written, []string{"found"}},
		"other keys":            {written + "zone: a\nlabels:\n  rack: r1\n", []string{"found"}},
		"another entry":         {written + "  - " + own + "\n", []string{"found", "own"}},
		"a key of the entry":    {written + "    keep_running: true\n", []string{"found"}},
		"a list on one line":    {written + "daemons: [" + own + "]\n", []string{"own"}},
		"a list between keys":   {written + "zone: a\n\ndaemons:\n- " + own + "\nnever_stop: [imap]\n", []string{"own"}},
		"an empty list":         {written + "daemons: []\n", []string{}},
		"a list before":         {"daemons:\n  - " + own + "\n" + written, []string{"own"}},
		"two lists":             {written + "daemons: []\ndaemons: []\n", nil},
		"a mistake in the list": {written + "daemons: [{drivre: builtin}]\n", nil},
		"a mistake in an entry": {written + "  - {drivre: builtin}\n", nil},
		"a mistaken key":        {written + "    keep_alive: true\n", nil},
		"a mistaken edit":       {strings.Replace(written, "storage:", "storag:", 1), nil},
		"without the comments":  {strings.ReplaceAll(written, "# Generated", "#") + "daemons: []\n", nil},
	} {
		config, err := parseConfig("agent.yaml", []byte(c.text+"members: [\"127.0.0.1:7401\"]\n"), nil)
		var got []string
		for _, d := range config.Daemons {
			got = append(got, NameOf(d))
		}
		if (err != nil) != (c.want == nil) || err == nil && !slices.Equal(got, c.want) {
			t.Errorf("%s: daemons %v, error %v", name, got, err)
		}
	}
}
