package groups

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A running Dovecot 2.4 gives its settings only in a binary form. Its src/config/config-dump-full.c
// describes that form.

var errFormat = errors.New("the settings of this version of Dovecot have an unknown format")

// blocks are the groups of settings that the guard needs.
var blocks = strings.Fields("auth auth_passdb auth_userdb auth_userdb_post auth_static passwd_file login lmtp doveadm mail_namespace master ssl_server inet_listener")

func (s *Server) readBinary(ctx context.Context, in instance, own netip.Addr) (map[string]settings, error) {
	var dump string
	var err error
	if in.running() {
		dump, err = receiveDump(in.base + "/config")
	} else {
		dump, err = s.dump(ctx, "-F", "sh", "-c", "cat <&$DOVECOT_CONFIG_FD")
	}
	if err != nil {
		return nil, err
	}
	sections, err := parseDump(dump)
	all := make(map[string]settings)
	for _, view := range views {
		all[view] = make(settings)
		for _, section := range sections {
			if path, applies := place(section.filter, view, own); applies {
				all[view].merge(path, section.values)
			}
		}
	}
	return all, err
}

func receiveDump(socket string) (string, error) {
	conn, err := send(socket, "VERSION\tconfig\t3\t0\nREQ\n", askWithin)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()
	control := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 64), control)
	messages, _ := unix.ParseSocketControlMessage(control[:n])
	if len(messages) == 0 {
		return "", cmp.Or(err, errFormat)
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return "", err
	}
	file := os.NewFile(uintptr(fds[0]), socket)
	defer func() { _ = file.Close() }()
	dump, err := io.ReadAll(io.NewSectionReader(file, 0, math.MaxInt32)) // Dovecot shares the file's offset
	return string(dump), err
}

// section has the settings below one filter.
type section struct {
	filter string
	values settings
}

// decoder is the unread part of a dump. Its methods panic beyond the end.
type decoder string

func (d *decoder) take(n int) (part decoder) {
	part, *d = (*d)[:n], (*d)[n:]
	return part
}

func (d *decoder) number(size int) (n int) {
	for _, b := range []byte(d.take(size)) {
		n = n<<8 | int(b)
	}
	return n
}

func (d *decoder) text() string {
	n := strings.IndexByte(string(*d), 0)
	return string(d.take(n + 1)[:n])
}

func (d *decoder) texts(n int) (all []string) {
	for range n {
		all = append(all, d.text())
	}
	return all
}

func parseDump(dump string) (sections []section, err error) {
	defer func() {
		if recover() != nil {
			sections, err = nil, errFormat
		}
	}()
	d := decoder(strings.TrimPrefix(dump, "DOVECOT-CONFIG\t1.0\n"))
	if size := d.number(8); size != len(d) {
		return nil, errFormat
	}
	filters := d.texts(2 * d.number(4))
	for d != "" {
		block := d.take(d.number(8))
		if !slices.Contains(blocks, block.text()) {
			continue
		}
		keys := block.texts(block.number(4))
		var bodies []decoder
		for range block.number(4) {
			bodies = append(bodies, block.take(block.number(8)))
		}
		for _, body := range bodies {
			sections = append(sections, section{filters[2*block.number(4)], body.values(keys)})
		}
	}
	return sections, nil
}

// values reads a section. A list begins with "+" if it adds to an earlier one.
func (d *decoder) values(keys []string) settings {
	d.text()                 // an error
	d.texts(2 * d.number(4)) // included groups
	values := make(settings)
	for *d != "" {
		key, value := keys[d.number(4)], d.text()
		switch {
		case key == "userdb_fields":
			values[key+"/"+value[1:]] = d.text()
		case value == "." && !strings.Contains(key, "separator") && !strings.Contains(key, "delimiter"): // an empty list
			values[key] = d.text()
		case *d != "" && (*d)[0] != 0: // the number of a key begins with 0, so this is an item of a list
			values[key] = cmp.Or(values[key], "+")
			if d.text() == "yes" {
				values[key] += " " + strings.ReplaceAll(strings.ReplaceAll(value[1:], `\\`, `\`), `\s`, "/")
			}
			if value[0] == '$' {
				values[key] = strings.TrimPrefix(values[key], "+")
			}
		case strings.HasPrefix(value, "\x01"): // a compiled form comes first
			values[key] = value[strings.LastIndexByte(value, '\n')+1:]
		default:
			values[key], _, _ = strings.Cut(value, "\n") // the content of a file follows its path
		}
	}
	return values
}

var filterTerm = regexp.MustCompile(`(NOT )?(\w+)="([^"]*)"`)

// place returns the prefix for the keys below a filter, and whether the filter applies.
func place(filter, view string, own netip.Addr) (path string, applies bool) {
	for _, term := range filterTerm.FindAllStringSubmatch(filter, -1) {
		switch not, field, value := term[1] != "", term[2], term[3]; {
		case field == "protocol" && (value == view) == not, strings.HasSuffix(field, "_ip") && !contains(value, own), field == "local_name":
			return "", false
		case field == "settings_filter_name" && value != "service/auth" && value != "ssl_server" && !strings.HasPrefix(value, "@"):
			path = value + "/" + path
		}
	}
	return path, true
}

// merge adds the settings of a section. Their keys lose the section's kind, as in "userdb_driver".
func (set settings) merge(path string, values settings) {
	kind := ""
	if parts := strings.Split(path, "/"); len(parts) > 2 {
		kind = parts[len(parts)-3]
	}
	for key, value := range values {
		if !strings.Contains(key, "/") {
			key = strings.TrimPrefix(key, kind+"_")
		}
		if key == "passdb" || key == "userdb" {
			known := set.list(key)
			value = "+ " + strings.Join(slices.DeleteFunc(strings.Fields(value), func(name string) bool { return slices.Contains(known, name) }), " ")
		}
		if more, adds := strings.CutPrefix(value, "+"); adds {
			value = set[path+key] + more
		}
		set[path+key] = value
	}
}
