package groups

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/dovecot/doveconf"
)

// settings are those of one protocol that differ from the defaults. The keys are as in
// `doveconf -S` of 2.3: "userdb" lists the sections, and "userdb/NAME/driver" is in one of them.
type settings map[string]string

// views are the protocols whose settings matter.
var views = []string{"imap", "pop3", "sieve", "submission", "lmtp", "doveadm", "lda", "indexer-worker"}

// readSettings returns the settings of each view in Dovecot's files, for a session between nodes.
func (s *Server) readSettings(ctx context.Context, series string, own netip.Addr) (map[string]settings, error) {
	if series == series23 {
		return parseViews(func(view string) ([]string, error) {
			text, err := s.dump(ctx, "-nSP", "-f", "service="+view, "-f", "local="+own.String(), "-f", "remote="+own.String())
			return strings.Split(text, "\n"), err
		})
	}
	text, err := s.dump(ctx, "-nP")
	if err != nil {
		return nil, err
	}
	root, all := doveconf.Parse(text), make(map[string]settings)
	for _, view := range views {
		all[view] = flatten(root, view, own)
	}
	return all, nil
}

// askSettings is like readSettings, for a running Dovecot 2.3.
func askSettings(in instance, own netip.Addr) (map[string]settings, error) {
	return parseViews(func(view string) ([]string, error) {
		// Never ask for module=master: Dovecot would read its files again.
		request := fmt.Sprintf("VERSION\tconfig\t2\t0\nREQ\tservice=%s\tlip=%s\trip=%[2]s\n", view, own)
		return ask(in.base+"/config", request, askWithin, func(line string) bool { return line == "" })
	})
}

// parseViews reads the lines `key=value` of each view.
func parseViews(linesOf func(view string) ([]string, error)) (map[string]settings, error) {
	all := make(map[string]settings)
	for _, view := range views {
		lines, err := linesOf(view)
		if err != nil {
			return nil, err
		}
		all[view] = make(settings)
		for _, line := range lines {
			key, value, _ := strings.Cut(line, "=")
			all[view][key] = value
		}
	}
	return all, nil
}

// output returns the whole standard output of a command.
func (s *Server) output(ctx context.Context, argv []string) (string, error) {
	var text []byte
	err := s.cfg.Runner.Stream(ctx, argv, func(r io.Reader) { text, _ = io.ReadAll(r) })
	return string(text), err
}

// send connects to a socket of Dovecot, and sends a request.
func send(socket, request string, within time.Duration) (*net.UnixConn, error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err == nil {
		_ = conn.SetDeadline(time.Now().Add(within))
		_, _ = io.WriteString(conn, request) // after an error, reading fails too
	}
	return conn, err
}

// ask returns the lines of an answer, from the second to the last one.
func ask(socket, request string, within time.Duration, isLast func(line string) bool) (lines []string, err error) {
	conn, err := send(socket, request, within)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	scanner := bufio.NewScanner(conn)
	scanner.Buffer(nil, 16<<20) // a line may have all certificates of a file
	for scanner.Scan(); scanner.Scan(); {
		lines = append(lines, scanner.Text())
		if isLast(scanner.Text()) {
			return lines, nil
		}
	}
	return nil, cmp.Or(scanner.Err(), io.ErrUnexpectedEOF)
}

// list returns the words of a setting.
func (set settings) list(key string) []string { return words(set[key]) }

func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ',' })
}

// first returns the value of the first key that has one.
func (set settings) first(keys ...string) (value string) {
	for _, key := range keys {
		value = cmp.Or(value, set[key])
	}
	return value
}

// sections returns the sorted paths directly below one. All end with a slash.
func (set settings) sections(path string) (all []string) {
	for key := range set {
		rest, isBelow := strings.CutPrefix(key, path)
		if name, _, isSection := strings.Cut(rest, "/"); isBelow && isSection {
			all = append(all, path+name+"/")
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// operators is like databases, without those of Roster.
func (set settings) operators(kind string) []database {
	return slices.DeleteFunc(set.databases(kind), func(db database) bool { return strings.HasPrefix(db.Name, "roster-") })
}

// databases returns the passdbs or userdbs in the order of a lookup.
func (set settings) databases(kind string) (all []database) {
	for _, section := range set.list(kind) {
		own := settings{"result_success": "return-ok", "result_failure": "continue", "result_internalfail": "continue", "skip": "never"}
		for key, usual := range own {
			own[key] = cmp.Or(set[kind+"_"+key], usual) // 2.4 takes these outside a section too
		}
		for key, value := range set {
			if key, ok := strings.CutPrefix(key, kind+"/"+section+"/"); ok && value != "" {
				own[key] = value
			}
		}
		all = append(all, database{kind, cmp.Or(own["name"], own["driver"]), own})
	}
	return all
}
