package queue

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/google/renameio/v2"

	v1 "roster/proto/roster/v1"
)

const (
	// transport is the name of the service in master.cf, and tableFile that of its routing table.
	transport = "roster-move"
	tableFile = transport + ".regexp"

	blockBegin = "\n# BEGIN roster queue move: Roster's agent removes these lines when the move ends.\n"
	blockEnd   = "# END roster queue move\n"
	// aside begins each line of a setting that the block replaces. Each process of Postfix logs a
	// warning about a setting that is there twice. With maillog_file, a full log socket can hang Postfix.
	aside = "#roster-move# "
)

// transportOptions make the SMTP client pass messages on unchanged, and only to the target. With
// soft_bounce, a message that the target refuses stays in the queue.
var transportOptions = []string{
	"soft_bounce=yes", "syslog_name=postfix/" + transport, "smtp_fallback_relay=", "smtp_host_lookup=native", "smtp_connect_timeout=10s",
	"smtp_sasl_auth_enable=no", "smtp_sender_dependent_authentication=no", "smtp_tls_wrappermode=no", "smtp_tls_policy_maps=",
	"smtp_generic_maps=", "smtp_header_checks=", "smtp_mime_header_checks=", "smtp_nested_header_checks=", "smtp_body_checks=",
	"smtp_reply_filter=", "smtp_delivery_status_filter=",
}

// settings are the texts that route a queue to its target.
type settings struct{ table, master, main string }

var plainHost = regexp.MustCompile(`^[\w.:-]+$`)

// settingsFor returns the settings for an order. own has the values of myhostname, mydomain,
// smtp_tls_security_level and smtp_helo_name, and maps that of transport_maps.
func settingsFor(order *v1.QueueMove, table string, own []string, maps string) (s settings, err error) {
	if !plainHost.MatchString(order.GetHost()) || order.GetPort() == 0 {
		return s, fmt.Errorf("the target's address %q is not a host; fix: correct the endpoint in the config of %s", order.GetHost(), order.GetTo())
	}
	if len(own) < 4 || !plainHost.MatchString(own[0]) || !plainHost.MatchString(own[1]) {
		return s, fmt.Errorf("postconf gives %q as the names of this host; fix: correct myhostname and mydomain", own)
	}
	// Mail for the host itself stays: the target could only send it back.
	s.table = fmt.Sprintf("if /@/\n!/@(%s|localhost|localhost\\.%s)$/ %s:[%s]:%d\nendif\n",
		regexp.QuoteMeta(own[0]), regexp.QuoteMeta(own[1]), transport, order.GetHost(), order.GetPort())

	level := own[2]
	switch level {
	case "", "none", "may":
	case "dane":
		level = "may"
	default:
		level = "encrypt" // the names and fingerprints are those of other servers
	}
	s.master = transport + " unix - - n - - smtp\n  -o smtp_tls_security_level=" + level + "\n"
	// Nodes often share one myhostname. At port 25, Postfix would take such a target for itself.
	helo := own[3]
	if !plainHost.MatchString(helo) {
		helo = own[0]
	}
	s.master += "  -o myhostname=" + transport + "." + own[0] + "\n  -o smtp_helo_name=" + helo + "\n"
	for _, option := range transportOptions {
		s.master += "  -o " + option + "\n"
	}
	// A failed attempt would return each message that is older than its lifetime, as held ones often are.
	s.main = strings.TrimSpace("transport_maps = regexp:"+table+" "+maps) + "\nmaximal_queue_lifetime = 100d\nbounce_queue_lifetime = 100d\n" +
		transport + "_destination_rate_delay = 0s\n" + transport + "_transport_rate_delay = 0s\n"
	return s, nil
}

// setBlock replaces the block of a move in a file, or removes it if block is empty. The rest of the
// file keeps its bytes, and the file keeps its owner, mode and time.
func setBlock(path, block string) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	was, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text := withoutBlock(string(was))
	if block != "" {
		text = withBlock(text, block)
	}
	if text == string(was) {
		return nil
	}
	var is syscall.Stat_t
	if err := syscall.Stat(path, &is); err != nil {
		return err
	}
	next, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)), renameio.WithExistingPermissions())
	if err != nil {
		return err
	}
	defer func() { _ = next.Cleanup() }()
	if _, err := next.WriteString(text); err != nil {
		return err
	}
	if err := next.Chown(int(is.Uid), int(is.Gid)); err != nil {
		return err
	}
	if err := os.Chtimes(next.Name(), time.Time{}, time.Unix(is.Mtim.Unix())); err != nil {
		return err
	}
	return next.CloseAtomicallyReplace()
}

func hasBlock(path string) bool {
	text, _ := os.ReadFile(path)
	return strings.Contains(string(text), blockBegin)
}

var (
	settingName = regexp.MustCompile(`^([\w-]+)\s*=`)
	setAside    = regexp.MustCompile(`(?m)^` + aside)
)

// withBlock appends a block to a text, and makes comments of the settings that the block has too.
func withBlock(text, block string) string {
	var out strings.Builder
	replaced := false
	for line := range strings.Lines(text) {
		// Comments and lines that begin with a space do not end a setting.
		if !strings.ContainsAny(line[:1], "# \t\r\n") {
			name := settingName.FindStringSubmatch(line)
			replaced = name != nil && strings.Contains("\n"+block, "\n"+name[1]+" =")
		}
		if rest := strings.TrimSpace(line); replaced && rest != "" && rest[0] != '#' {
			out.WriteString(aside)
		}
		out.WriteString(line)
	}
	return out.String() + blockBegin + block + blockEnd
}

// withoutBlock takes back withBlock.
func withoutBlock(text string) string {
	text = setAside.ReplaceAllString(text, "")
	before, rest, _ := strings.Cut(text, blockBegin)
	_, after, found := strings.Cut(rest, blockEnd)
	switch {
	case !found:
		return text
	case after != "" && !strings.HasSuffix(before, "\n"):
		return before + "\n" + after // somebody has added lines meanwhile
	}
	return before + after
}
