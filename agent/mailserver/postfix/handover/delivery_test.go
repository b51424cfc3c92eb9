package handover

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/smtp"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/mailserver/postfix/resolver"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// receivers are SMTP servers that offer STARTTLS, and note how each recipient's message has arrived.
type receivers struct {
	mu  sync.Mutex
	got map[string]string
}

// listen starts a server, and returns it as a next hop.
func (r *receivers) listen(t *testing.T, name string) string {
	listener := must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { _ = listener.Close() })
	config := &tls.Config{Certificates: must[*Key](t)(NewKey()).config(nil).Certificates}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go r.serve(conn, name, config)
		}
	}()
	return fmt.Sprintf("[127.0.0.1]:%d", listener.Addr().(*net.TCPAddr).Port)
}

func (r *receivers) serve(conn net.Conn, how string, config *tls.Config) {
	defer conn.Close()
	session, to := textproto.NewConn(conn), []string{}
	for reply := "220 receiver"; reply == "" || session.PrintfLine("%s", reply) == nil; {
		line, err := session.ReadLine()
		if err != nil {
			return
		}
		verb, rest, _ := strings.Cut(line, " ")
		switch reply = "250 ok"; verb {
		case "EHLO":
			reply = "250-receiver\r\n250 STARTTLS"
		case "STARTTLS":
			_ = session.PrintfLine("220 go on")
			session, how, reply = textproto.NewConn(tls.Server(conn, config)), how+" with TLS", ""
		case "RCPT":
			to = append(to, strings.Trim(strings.TrimPrefix(rest, "TO:"), "<>"))
		case "DATA":
			_ = session.PrintfLine("354 go on")
			_, _ = session.ReadDotBytes()
			r.mu.Lock()
			for _, address := range to {
				r.got[address] += how // a second copy shows too
			}
			r.mu.Unlock()
			to = nil
		}
	}
}

func (r *receivers) takeAll() map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer clear(r.got)
	return maps.Clone(r.got)
}

// addTransport adds an SMTP client to master.cf.
func (s *server) addTransport(name, options string) {
	s.run("postconf", "-M", name+"/unix="+name+" unix - - n - - smtp "+options)
}

func TestReceiversGetTheSameWithAndWithoutAMove(t *testing.T) {
	require.Real(t)
	t.Parallel()
	r := &receivers{got: map[string]string{}}
	corp, partner, bank := r.listen(t, "corp"), r.listen(t, "partner"), r.listen(t, "bank")
	host := func(name, routes, policies, strict string, more ...string) *server {
		return startWith(t, func(s *server) {
			s.run("postconf", "-M", "tlsmgr/unix=tlsmgr unix - - n 1000? 1 tlsmgr")
			s.addTransport("strict", "-o smtp_helo_name="+name+" "+strict)
		}, append(more, "always_bcc=", "defer_transports=smtp,strict", "myhostname="+name, "relayhost="+r.listen(t, "relayhost"),
			"transport_maps=inline:{partner.test=smtp:"+partner+", bank.test=smtp:"+bank+", strict.test=strict:"+corp+", "+routes+"}",
			"smtp_tls_policy_maps=inline:{"+bank+"=encrypt, "+policies+"}")...)
	}
	from := host("from.test", "corp.test=smtp:"+corp, partner+"=encrypt", "-o smtp_tls_security_level=encrypt",
		"sender_dependent_relayhost_maps=inline:{boss@lab.test="+corp+"}",
		"sender_dependent_default_transport_maps=inline:{law@lab.test=strict:}")
	to := host("to.test", "gone.test=error:gone", "other.test=encrypt", "")
	messages := []struct{ sender, to, arrives, stays string }{
		{"ann", "a@far.test", "relayhost", ""},
		{"ann", "b@bank.test", "bank with TLS", ""},
		{"ann", "c@corp.test", "corp", Route},
		{"ann", "d@partner.test", "partner with TLS", TLS},
		{"ann", "e@strict.test", "corp with TLS", TLS},
		{"ann", "f@gone.test", "relayhost", Route},
		{"boss", "g@far.test", "corp", Route},
		{"law", "h@far.test", "relayhost with TLS", TLS},
	}
	want, stays := map[string]string{}, map[string]string{}
	for _, m := range messages {
		want[m.to], stays[m.to] = m.arrives, m.stays
	}
	_, sender := to.open(from, &v1.QueueMove{})
	for _, moves := range []bool{true, false} { // a flush ends defer_transports
		for _, m := range messages {
			if err := smtp.SendMail(hostport.Join("127.0.0.1", from.port), nil, m.sender+"@lab.test", []string{m.to}, []byte("\r\nhello\r\n")); err != nil {
				t.Fatal(err)
			}
		}
		if moves {
			for _, id := range from.wait(slices.Repeat([]string{"deferred"}, len(messages))...) {
				address := must[envelope](t)(from.envelope(t.Context(), id)).Recipients[0].Address
				checked, handed := sender.Check(t.Context(), id, false), sender.Hand(t.Context(), id)
				if cause(checked) != stays[address] || cause(handed) != stays[address] {
					t.Errorf("%s: %v, %v; want %q", address, checked, handed, stays[address])
				}
			}
		}
		from.deliverAll()
		to.deliverAll()
		if got := r.takeAll(); !maps.Equal(got, want) { // a bounce would be a further recipient
			t.Errorf("with a move: %v; the receivers got\n%q, want\n%q", moves, got, want)
		}
	}
}

func TestOnlyConsentMovesMailThatTheTargetSendsInAWorseWay(t *testing.T) {
	require.Real(t)
	t.Parallel()
	r := &receivers{got: map[string]string{}}
	corp, partner, relay := r.listen(t, "corp"), r.listen(t, "partner"), r.listen(t, "relayhost")
	host := func(settings ...string) *server {
		return startWith(t, func(s *server) { s.run("postconf", "-M", "tlsmgr/unix=tlsmgr unix - - n 1000? 1 tlsmgr") },
			append(settings, "always_bcc=", "defer_transports=smtp", "relayhost="+relay)...)
	}
	from := host("transport_maps=inline:{partner.test=smtp:"+partner+", corp.test=smtp:"+corp+"}", policy+"inline:{"+partner+"=secure}")
	to := host("transport_maps=inline:{partner.test=smtp:"+partner+", gone.test=error:gone}", level+"may", "myhostname=to.test")
	for _, address := range []string{"a@far.test", "b@partner.test", "c@corp.test", "d@gone.test"} {
		if err := smtp.SendMail(hostport.Join("127.0.0.1", from.port), nil, "ann@lab.test", []string{address}, []byte("\r\nhello\r\n")); err != nil {
			t.Fatal(err)
		}
	}
	ids := from.wait(slices.Repeat([]string{"deferred"}, 4)...)
	_, sender := to.open(from, &v1.QueueMove{})
	for _, step := range []struct {
		allow allowed
		moves string
	}{{allowed{}, "a@far.test"}, {allowed{TLS: true}, "b@partner.test"}, {allowed{TLS: true, Transport: true}, "c@corp.test"}} {
		sender.order.AllowOtherTls, sender.order.AllowOtherTransport = step.allow.TLS, step.allow.Transport
		ids = slices.DeleteFunc(ids, func(id string) bool {
			address := must[envelope](t)(from.envelope(t.Context(), id)).Recipients[0].Address
			err := sender.Hand(t.Context(), id)
			if stay := new(Stay); (err == nil) != (address == step.moves) || errors.As(err, &stay) && stay.Allowable == (address == "d@gone.test") {
				t.Errorf("%s with %+v: %v", address, step.allow, err)
			}
			return err == nil
		})
	}
	to.deliverAll()
	want := map[string]string{"a@far.test": "relayhost with TLS", "b@partner.test": "partner with TLS", "c@corp.test": "relayhost with TLS"}
	if got := r.takeAll(); !maps.Equal(got, want) {
		t.Errorf("the receivers got\n%q, want\n%q", got, want)
	}
}

func (s *server) deliverAll() {
	await.Within(s.t, bound, time.Second/2, "the queue is delivered", func() error {
		if left := s.run("postqueue", "-j"); left != "" {
			s.run("postqueue", "-f")
			return fmt.Errorf("it has %s", left)
		}
		return nil
	})
}

// deliveriesWith reads the deliveries with Postfix's tools, for a main.cf. The next hop is hop, or the usual one.
func deliveriesWith(ctx context.Context, dir, main, hop string, e envelope, allow allowed) (deliveries, error) {
	old := time.Now().Add(-time.Minute) // Postfix waits for a file that has just changed
	for name, text := range map[string]string{"main.cf": "compatibility_level=3.6\n" + main, "master.cf": "smtp unix - - n - - smtp"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o644); err != nil {
			return deliveries{}, err
		}
		if err := os.Chtimes(filepath.Join(dir, name), old, old); err != nil {
			return deliveries{}, err
		}
	}
	p := Postfix{Conf: postconf.New(dir, hosttool.With(command.Runner{}))}
	values, err := p.Conf.Main(ctx)
	if err != nil {
		return deliveries{}, err
	}
	return newDeliveryReader(p).read(ctx, e, []resolver.Hop{{Transport: "smtp", NextHop: cmp.Or(hop, values["relayhost"], "eu.far.test")}}, allow)
}

// difference has two files main.cf, a next hop, and the cause for which a message stays.
type difference struct{ from, to, hop, want string }

// compare returns why a message stays. change may edit the deliveries of the source.
func (c difference) compare(t *testing.T, allow allowed, change func(*deliveries)) error {
	e := envelope{Sender: "ann+x@lab.test", Recipients: []recipient{{Address: "bob@eu.far.test"}}}
	from, fromErr := deliveriesWith(t.Context(), t.TempDir(), c.from, c.hop, e, allow)
	to, toErr := deliveriesWith(t.Context(), t.TempDir(), c.to, c.hop, e, allow)
	if err := cmp.Or(fromErr, toErr); err != nil {
		return err
	}
	change(&from)
	return from.allowMove(to, e, allow)
}

func unchanged(*deliveries) {}

const (
	policy = "smtp_tls_policy_maps="
	login  = "smtp_sasl_auth_enable=yes\nsmtp_sasl_password_maps="
	level  = "smtp_tls_security_level="
	may    = level + "may\n"
	debian = may + "smtp_tls_CApath=/etc/ssl/certs\nsmtp_tls_session_cache_database=btree:${data_directory}/smtp_scache"
)

func TestOnlyKnownDifferencesLetAMessageMove(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	t.Parallel()
	const encrypt, secure, dane = level + "encrypt\n", level + "secure\n", level + "dane\n"
	for name, c := range map[string]difference{
		"identity and pace":           {from: "smtp_helo_name=a\nsmtp_bind_address=192.0.2.1\nsmtp_connect_timeout=5"},
		"a written default":           {from: "smtp_tls_security_level=none\nsmtp_mx_session_limit=2"},
		"a relayhost with a login":    {to: "relayhost=[r]\n" + login + "inline:{[r]=a:b}"},
		"a policy for another domain": {from: policy + "inline:{other.test=secure}"},
		"one policy in two tables":    {from: policy + "inline:{.far.test=secure}", to: policy + "inline:{x=may} inline:{eu.far.test=secure}"},
		"a parent's policy":           {from: policy + "inline:{.far.test=secure}", want: TLS},
		"the target's policy":         {from: may, to: may + policy + "inline:{eu.far.test=none}", want: TLS},
		"tables that fail":            {from: policy + "fail:x", to: policy + "fail:x", want: TLS},
		"tables that are missing":     {from: policy + "texthash:/missing", to: policy + "texthash:/missing", want: TLS},
		"an older setting":            {from: "smtp_enforce_tls=yes", want: TLS},
		"TLS only up to a relayhost":  {from: policy + "static:secure", to: policy + "static:secure\nrelayhost=[r]", want: Route},
		"DANE only up to a relayhost": {from: dane, to: dane + "relayhost=[r]", want: Route},
		"any other setting":           {to: "smtp_generic_maps=static:x", want: Transport},
		"a fallback":                  {from: "fallback_relay=[r]", want: Transport},
		"a login for a route":         {from: login + "inline:{gw=a:b}", hop: "[gw]:587", want: Transport},
		"a certificate for a route":   {from: may + "smtp_tls_cert_file=/a.pem", to: may, hop: "[gw]", want: TLS},
		"the sender's login": {
			from: login + "inline:{ann@lab.test=a:b}\nsmtp_sender_dependent_authentication=yes\nrecipient_delimiter=+", want: Transport,
		},

		"the target tries TLS":          {to: debian + "\nsmtp_tls_protocols=>=TLSv1.3\nsmtp_tls_servername=hostname\nsmtp_tls_cert_file=/a.pem", hop: "[gw]"},
		"it does so by an older key":    {to: "smtp_use_tls=yes"},
		"it does so by a policy":        {to: policy + "static:{may ciphers=high} static:secure"},
		"it does so to a relayhost":     {from: policy + "static:none", to: may + "relayhost=[r]"},
		"it has a wrong attribute":      {to: policy + "static:{may cipher=high}", want: TLS},
		"it has a wrong level":          {to: level + "maybe", want: TLS},
		"it has a wrong name for SNI":   {to: may + "smtp_tls_servername=a..b", want: TLS},
		"it expects TLS at once":        {to: may + "smtp_tls_wrappermode=yes", want: TLS},
		"it uses no TLS":                {from: may, want: TLS},
		"it demands TLS":                {from: may, to: encrypt, want: TLS},
		"it demands TLS of a fallback":  {from: "fallback_relay=[f]", to: "fallback_relay=[f]\n" + policy + "inline:{[f]=encrypt}", want: TLS},
		"it may demand TLS":             {to: dane, want: TLS},
		"one level in two forms":        {from: "smtp_enforce_tls=yes\nsmtp_tls_enforce_peername=no", to: may + policy + "static:encrypt"},
		"protocols without TLS":         {to: "smtp_tls_protocols=>=TLSv1.3"},
		"protocols with TLS":            {from: may, to: may + "smtp_tls_protocols=>=TLSv1.3", want: TLS},
		"protocols of a higher level":   {from: may, to: may + "smtp_tls_mandatory_protocols=>=TLSv1.3"},
		"protocols of a lower level":    {from: encrypt, to: encrypt + "smtp_tls_protocols=>=TLSv1.3"},
		"protocols of this level":       {from: encrypt, to: encrypt + "smtp_tls_mandatory_protocols=>=TLSv1.3", want: TLS},
		"protocols that a policy gives": {from: policy + "static:{may protocols=TLSv1.2}", to: policy + "static:{may protocols=TLSv1.2}\nsmtp_tls_protocols=TLSv1.3"},
		"other attributes":              {from: policy + "static:{secure match=a}", to: policy + "static:{secure match=b}", want: TLS},
		"unused authorities":            {from: debian, to: may},
		"authorities":                   {from: secure + "smtp_tls_CAfile=/a.pem", to: secure, want: TLS},
	} {
		if err := c.compare(t, allowed{}, unchanged); cause(err) != c.want {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestEachFlagAllowsOnlyItsOwnDifferences(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	t.Parallel()
	const dane = level + "dane\n"
	for name, c := range map[string]struct {
		difference
		withTLS, withTransport string
	}{
		"a lower level":              {difference{from: may}, "", TLS},
		"an unknown policy":          {difference{to: "smtp_tls_per_site=static:MUST\n" + policy + "fail:x"}, "", TLS},
		"a missing login":            {difference{from: login + "inline:{gw=a:b}", hop: "[gw]"}, Transport, ""},
		"an unknown login":           {difference{to: login + "fail:x"}, Transport, ""},
		"both":                       {difference{from: may + "smtp_generic_maps=static:x"}, Transport, TLS},
		"TLS only up to a relayhost": {difference{from: dane, to: dane + "relayhost=[r]"}, "", TLS},
		"DANE without DNSSEC":        {difference{from: dane + "smtp_dns_support_level=dnssec", to: dane}, Transport, TLS},
	} {
		for allow, want := range map[allowed]string{{TLS: true}: c.withTLS, {Transport: true}: c.withTransport, {TLS: true, Transport: true}: ""} {
			err := c.compare(t, allow, unchanged)
			if stay := new(Stay); cause(err) != want || errors.As(err, &stay) && !stay.Allowable {
				t.Errorf("%s with %+v: %v, want %q", name, allow, err, want)
			}
		}
	}
}

func TestASourceThatSendsNoLevelNeedsEqualSettings(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	t.Parallel()
	for _, c := range []difference{
		{from: debian, to: debian},
		{from: policy + "static:secure", to: policy + "static:secure"},
		{from: policy + "static:secure", want: TLS},
		{from: may, want: TLS},
	} {
		if err := c.compare(t, allowed{}, func(d *deliveries) { d.Recipients[0].Security = nil }); cause(err) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
