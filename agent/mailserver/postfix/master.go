package postfix

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// masterText is the text of master.cf. Only its entries say what they are for: `postconf -P` moves comments.
type masterText string

// masterEntry is an entry of master.cf, with the numbers of its lines. Comments may stand between them.
type masterEntry struct {
	words []string
	lines []int
}

func (t masterText) lines() []string { return strings.Split(strings.TrimRight(string(t), "\n"), "\n") }

func (t masterText) entries() (all []masterEntry) {
	for i, line := range t.lines() {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if continues := !strings.HasPrefix(line, words[0]); !continues || len(all) == 0 {
			all = append(all, masterEntry{})
		}
		last := &all[len(all)-1]
		last.words, last.lines = append(last.words, words...), append(last.lines, i)
	}
	return all
}

func (e masterEntry) takesHeader() bool {
	return slices.ContainsFunc(e.words, func(word string) bool { return strings.HasSuffix(word, "_upstream_proxy_protocol=haproxy") })
}

// headerPorts returns the ports that take the PROXY header.
func (t masterText) headerPorts() (ports []uint32) {
	for _, e := range t.entries() {
		name := e.words[0]
		if port, err := strconv.ParseUint(name[strings.LastIndex(name, ":")+1:], 10, 16); err == nil && e.takesHeader() {
			ports = append(ports, uint32(port))
		}
	}
	return ports
}

// with returns the text with an entry that takes the header. That replaces only an earlier one of its name.
func (t masterText) with(entry string) (masterText, error) {
	words, lines, all := strings.Fields(entry), t.lines(), t.entries()
	i := slices.IndexFunc(all, func(e masterEntry) bool { return len(e.words) > 1 && slices.Equal(e.words[:2], words[:2]) })
	switch {
	case i < 0:
		return masterText(strings.Join(lines, "\n") + "\n" + entry), nil
	case slices.Equal(all[i].words, words):
		return t, nil
	case !all[i].takesHeader():
		return t, fmt.Errorf("master.cf has another entry %s\n  fix: give that entry another port", words[0])
	}
	for _, line := range slices.Backward(all[i].lines[1:]) {
		lines = slices.Delete(lines, line, line+1)
	}
	lines[all[i].lines[0]] = strings.TrimRight(entry, "\n")
	return masterText(strings.Join(lines, "\n") + "\n"), nil
}
