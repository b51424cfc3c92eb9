package handover

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"roster/agent/watch/queue"
	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

func TestAMessageArrivesAsItWasQueued(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const filter = "content_filter=smtp:[scan.invalid]"
	from := start(t, filter)
	to := start(t, filter, "header_checks=regexp:{{/^Subject/ DISCARD}}", "smtpd_milters=unix:private/dead", "non_smtpd_milters=unix:private/dead",
		"milter_default_action=tempfail", "mynetworks=", "smtpd_sender_restrictions=reject", "smtpd_tls_security_level=none")
	id := from.queue("bob@lab.test")
	from.run("postsuper", "-h", id)
	was, content := must[envelope](t)(from.envelope(t.Context(), id)), from.run("postcat", "-hbq", id)
	_, sender := to.open(from, &v1.QueueMove{StillHeld: true})
	if err := errors.Join(sender.Check(t.Context(), id, true), sender.Hand(t.Context(), id)); err != nil {
		t.Fatal(err)
	}
	from.wait()
	if err := sender.Check(t.Context(), id, true); !errors.Is(err, queue.ErrBusy) {
		t.Errorf("a message that has left: %v", err)
	}
	id = to.wait("hold")[0]
	is := must[envelope](t)(to.envelope(t.Context(), id))
	summary := func(e envelope) string {
		return fmt.Sprint(e.Sender, e.Recipients, e.Filter, e.UTF8, e.Attributes["encoding"], e.forwards())
	}
	if len(was.Recipients) != 3 || was.Filter == "" || summary(is) != summary(was) {
		t.Errorf("the envelope was\n%s, and is\n%s", summary(was), summary(is))
	}
	if got := to.run("postcat", "-hbq", id); !strings.HasSuffix(got, content) {
		t.Errorf("the content was\n%s, and is\n%s", content, got)
	}
}

// editMessages is a milter that adds a header and a recipient, and removes the recipient eve.
func editMessages(conn net.Conn) {
	defer conn.Close()
	say := func(packet string) {
		_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(packet))), packet...))
	}
	for {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		packet := make([]byte, size)
		if _, err := io.ReadFull(conn, packet); err != nil {
			return
		}
		switch packet[0] {
		case 'O': // version 2, all changes, all steps
			say("O\x00\x00\x00\x02\x00\x00\x00\x1f\x00\x00\x00\x00")
		case 'E':
			for _, change := range []string{"hX-Signed\x00yes\x00", "+<dan@far.test>\x00", "-<eve@far.test>\x00", "c"} {
				say(change)
			}
		case 'D', 'A', 'Q':
		default:
			say("c")
		}
	}
}

func TestTheWorkOfAMilterAndOfEarlierDeliveriesIsNotRepeated(t *testing.T) {
	require.Real(t)
	t.Parallel()
	milter := must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	defer milter.Close()
	go func() {
		for conn, err := milter.Accept(); err == nil; conn, err = milter.Accept() {
			go editMessages(conn)
		}
	}()
	edits := "smtpd_milters=inet:" + milter.Addr().String()
	from, to := start(t, edits, "delay_warning_time=4h", "transport_maps=inline:{carl@lab.test=discard:}"), start(t, edits)
	id := from.queue("eve@far.test", "bob@lab.test")
	_, sender := to.open(from, &v1.QueueMove{})
	if err := sender.Hand(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	id = to.wait("deferred")[0]
	var got []string
	for _, r := range must[envelope](t)(to.envelope(t.Context(), id)).Recipients {
		got = append(got, r.Address)
	}
	if slices.Sort(got); fmt.Sprint(got) != "[archive@lab.test bob@lab.test dan@far.test]" {
		t.Errorf("the recipients are %v", got)
	}
	if content := to.run("postcat", "-hbq", id); strings.Count(content, "X-Signed") != 1 || !strings.HasSuffix(content, "longlong\n") {
		t.Errorf("the content is\n%s", content)
	}
}

func TestAnSMTPPortGetsAMessageOnlyIfItTakesAllRecipients(t *testing.T) {
	require.Real(t)
	t.Parallel()
	from, to := start(t, "always_bcc="), start(t, "always_bcc=", "mynetworks=", "smtpd_relay_restrictions=defer_unauth_destination", "relay_domains=lab.test")
	sender := must[*Sender](t)(NewSender(t.Context(), from.Postfix, from.key, &v1.QueueMove{Host: "127.0.0.1", Port: to.port}, nil))
	defer sender.Close()
	id := from.queue("ann@lab.test")
	if err := errors.Join(sender.Check(t.Context(), id, false), sender.Hand(t.Context(), id)); err != nil {
		t.Fatal(err)
	}
	from.wait()
	id = from.queue("ann@lab.test", "ann@far.test")
	if checked, handed := sender.Check(t.Context(), id, false), sender.Hand(t.Context(), id); !errors.Is(checked, queue.ErrNoRelay) || !errors.Is(handed, queue.ErrNoRelay) {
		t.Errorf("%v, %v", checked, handed)
	}
	from.wait("deferred")
	to.wait("deferred")
}

func TestOnlyTheSourceReachesTheEntry(t *testing.T) {
	require.Real(t)
	t.Parallel()
	s := start(t)
	e, sender := s.open(s, &v1.QueueMove{})
	address, other := hostport.Join("127.0.0.1", e.port), must[*Key](t)(NewKey())
	if err := newAgentWay(s.dial, other, s.key.Fingerprint, address).prove(t.Context()); err == nil || errors.Is(err, errNoConnection) {
		t.Errorf("a node whose queue does not move there: %v", err)
	}
	if err := newAgentWay(s.dial, s.key, other.Fingerprint, address).prove(t.Context()); !errors.Is(err, errNewKey) {
		t.Errorf("an agent that is not the target: %v", err)
	}
	must[uint32](t)(e.Admit(t.Context(), []*v1.QueueSource{{Key: other.Fingerprint}}))
	if err := sender.way.prove(t.Context()); err == nil || errors.Is(err, errNoConnection) {
		t.Errorf("a connection that is older than the end of its move: %v", err)
	}
	if port := must[uint32](t)(e.Admit(t.Context(), nil)); port != 0 || e.server != nil {
		t.Errorf("port %d is still open", port)
	}
	if _, err := NewSender(t.Context(), s.Postfix, s.key, &v1.QueueMove{Host: "127.0.0.1", Port: s.port}, nil); err == nil {
		t.Error("a Postfix is its own target")
	}
}

// faulty is a way whose take does something else.
type faulty struct {
	way
	instead func(o offer, content io.Reader) (bool, error)
}

func (f faulty) take(_ context.Context, o offer, content io.Reader) (bool, error) {
	return f.instead(o, content)
}

func TestAnInterruptedHandoverLeavesOneCopy(t *testing.T) {
	require.Real(t)
	t.Parallel()
	from, to := start(t), start(t)
	_, sender := to.open(from, &v1.QueueMove{})
	id, real, lost := from.queue("bob@lab.test"), sender.way, errors.New("connection lost")
	hand := func(stays bool, instead func(offer, io.Reader) (bool, error)) {
		t.Helper()
		if sender.way = (faulty{real, instead}); sender.Hand(t.Context(), id) == nil {
			t.Fatal("no error")
		}
		if unconfirmed, err := from.Settle(t.Context(), nil); err != nil || (unconfirmed[id] != nil) != stays {
			t.Fatal(unconfirmed, err)
		}
		if stays {
			from.wait("hold")
		}
		if unconfirmed, err := from.Settle(t.Context(), sender); err != nil || len(unconfirmed) > 0 {
			t.Fatal(unconfirmed, err)
		}
	}
	hand(false, func(o offer, content io.Reader) (bool, error) { // in the middle of the message
		return real.take(t.Context(), o, io.MultiReader(io.LimitReader(content, 5000), iotest.ErrReader(lost)))
	})
	from.wait("deferred")

	var late offer
	hand(true, func(o offer, content io.Reader) (bool, error) { // the whole request is delayed
		late = o
		_, _ = io.Copy(io.Discard, content)
		return false, lost
	})
	if _, err := real.take(t.Context(), late, strings.NewReader(text)); err == nil {
		t.Error("the target takes a message after it has said that it does not have it")
	}
	from.wait("deferred")
	to.wait()

	hand(true, func(o offer, content io.Reader) (bool, error) { // only the answer is lost
		must[bool](t)(real.take(t.Context(), o, content))
		return false, lost
	})
	from.wait()
	to.wait("deferred")
}

func TestAMessageThatPostfixDeliversIsLeftAlone(t *testing.T) {
	require.Real(t)
	t.Parallel()
	silent := must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	from, to := start(t, fmt.Sprintf("relayhost=[127.0.0.1]:%d", silent.Addr().(*net.TCPAddr).Port)), start(t)
	_, sender := to.open(from, &v1.QueueMove{})
	id := from.queue("ann@lab.test")
	from.run("postqueue", "-f")
	defer must[net.Conn](t)(silent.Accept()).Close()
	if err := sender.Hand(t.Context(), id); !errors.Is(err, queue.ErrBusy) {
		t.Errorf("an active message: %v", err)
	}
	from.wait("active")
	from.run("postsuper", "-h", id)
	if err := sender.Hand(t.Context(), id); !errors.Is(err, queue.ErrBusy) {
		t.Errorf("a message that was held during its delivery: %v", err)
	}
	from.wait("hold")
	to.wait()
}

func TestATargetTakesAllRecipientsOrNone(t *testing.T) {
	require.Real(t)
	t.Parallel()
	boxes := []string{"virtual_mailbox_domains=lab.test", "virtual_transport=smtp:[127.0.0.1]"}
	from := start(t, append(boxes, "virtual_mailbox_maps=static:x")...)
	to := start(t, append(boxes, "virtual_mailbox_maps=inline:{bob@lab.test=x,archive@lab.test=x}")...)
	_, sender := to.open(from, &v1.QueueMove{SameStore: true})
	id := from.queue("bob@lab.test")
	if checked, handed := sender.Check(t.Context(), id, false), sender.Hand(t.Context(), id); cause(checked) != Refused || cause(handed) != Refused {
		t.Errorf("without a mailbox for carl: %v, %v", checked, handed)
	}
	from.wait("deferred")
	to.wait()
}

func TestASlowTargetGetsTheWholeMessage(t *testing.T) {
	require.Real(t)
	t.Parallel()
	from, to := start(t), start(t)
	_, sender := to.open(from, &v1.QueueMove{})
	// postcat ends while a part of this message is still in its pipe.
	long := text + strings.Repeat(strings.Repeat("x", 70)+"\r\n", 700) + "the end\r\n"
	if err := smtp.SendMail(hostport.Join("127.0.0.1", from.port), nil, "ann@far.test", []string{"bob@lab.test"}, []byte(long)); err != nil {
		t.Fatal(err)
	}
	real := sender.way
	sender.way = faulty{real, func(o offer, content io.Reader) (bool, error) {
		time.Sleep(3 * time.Second) // this is the slow target
		return real.take(t.Context(), o, content)
	}}
	if err := sender.Hand(t.Context(), from.wait("deferred")[0]); err != nil {
		t.Fatal(err)
	}
	if got := to.run("postcat", "-hbq", to.wait("deferred")[0]); !strings.HasSuffix(got, "the end\n") {
		t.Errorf("%d of %d bytes have arrived", len(got), len(long))
	}
}

func TestOnlyTheReceiptsOfTheSameHostSettleAMessage(t *testing.T) {
	require.Real(t)
	t.Parallel()
	from, to, successor := start(t), start(t), start(t)
	entry, sender := to.open(from, &v1.QueueMove{})
	id, real := from.queue("bob@lab.test"), sender.way
	sender.way = faulty{real, func(o offer, content io.Reader) (bool, error) {
		must[bool](t)(real.take(t.Context(), o, content))
		return false, errors.New("connection lost")
	}}
	if sender.Hand(t.Context(), id) == nil {
		t.Fatal("no error")
	}
	_, sender = successor.open(from, &v1.QueueMove{}) // it has the same node id
	if unconfirmed, err := from.Settle(t.Context(), sender); err != nil || unconfirmed[id] == nil {
		t.Fatal(unconfirmed, err)
	}
	from.wait("hold")
	must[uint32](t)(entry.Admit(t.Context(), nil))
	_, sender = to.open(from, &v1.QueueMove{})
	if unconfirmed, err := from.Settle(t.Context(), sender); err != nil || len(unconfirmed) > 0 {
		t.Fatal(unconfirmed, err)
	}
	from.wait()
}

func TestACheckOpensNoQueueFile(t *testing.T) {
	require.Real(t)
	t.Parallel()
	from, to := start(t), start(t, "disable_vrfy_command=yes", "smtpd_junk_command_limit=1", "message_size_limit=100000")
	_, sender := to.open(from, &v1.QueueMove{})
	files := func() int {
		return strings.Count(string(must[[]byte](t)(os.ReadFile(to.Runner.Spec.Dir+"/log"))), ": client=")
	}
	await.Within(t, bound, 20*time.Millisecond, "the log has the queue file of the proof", func() error {
		if n := files(); n != 1 {
			return fmt.Errorf("it has %d", n)
		}
		return nil
	})
	id := from.queue("bob@lab.test", `"a b"@far.test`, "über@far.test")
	if err := sender.Check(t.Context(), id, false); err != nil {
		t.Fatal(err)
	}
	large := must[offer](t)(sender.offer(t.Context(), id, false))
	if large.Size = 200000; cause(sender.way.check(t.Context(), large)) != Refused {
		t.Error("a message that is too large passes the check")
	}
	if n := files(); n != 1 {
		t.Errorf("the checks have opened %d queue files", n-1)
	}
}
