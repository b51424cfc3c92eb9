package virtual

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/watch/queue/mailflow"
	"roster/integration/virtual/judge"
	"roster/proto/pause"
)

// postfix is a driver that also has the programs and sockets with which an agent moves a queue. All
// else in a move is real, including the agent's notes, its receipts and its entry.
type postfix struct {
	driver
	// life ends when the agent's process is killed.
	life context.Context
}

const (
	// toolTakes is the time of one program. storeTakes passes before smtpd stores a message, and again
	// before it confirms that. They are long, so that faults fall into each part of a handover.
	toolTakes  = 50 * time.Millisecond
	storeTakes = 400 * time.Millisecond
)

// Run runs one of Postfix's programs.
func (p postfix) Run(ctx context.Context, argv []string, input io.Reader, output io.Writer) error {
	if !pause.For(ctx, toolTakes) || p.life.Err() != nil {
		return errGone
	}
	if argv[0] == "smtpd" {
		return p.d.smtpd(input, output)
	}
	var text string
	err := p.do(func(d *mailDaemon) (err error) {
		text, err = d.tool(argv)
		return d.h.result("queue-tool", err)
	})
	if err == nil && text != "" {
		_, err = io.WriteString(output, text)
	}
	return err
}

// Deliveries returns what an agent learns from its samples of queue files. Each message passes a filter, and then
// goes to the internet.
func (p postfix) Deliveries() (sample mailflow.Deliveries) {
	filter := mailflow.Route{Domain: "example.net", Way: mailflow.Way{Kind: mailflow.Filter, Name: "filter"}}
	internet := mailflow.Route{Domain: "example.net", Way: mailflow.Way{Kind: mailflow.Outside, Name: "smtp"}}
	p.d.h.w.locked(func() {
		sample.Newest = map[mailflow.Route]time.Time{filter: p.d.delivered, internet: p.d.delivered}
		next := internet
		if p.d.h.has(noSocket) {
			next = filter
		}
		sample.Waiting = map[string][]mailflow.Route{}
		for _, m := range p.d.queue {
			sample.Waiting[m.id] = []mailflow.Route{next}
		}
	})
	return sample
}

func (d *mailDaemon) queueFolder() string {
	return filepath.Join(d.h.w.dir, fmt.Sprint(d.h.ID, "-", d.h.disks, "-", d.service))
}

// tool returns what a program prints.
func (d *mailDaemon) tool(argv []string) (text string, _ error) {
	switch argv[0] {
	case "postconf":
		if slices.Contains(argv, "-Mx") {
			return "smtp unix - - n - - smtp\n", nil
		}
		return "queue_directory = " + d.queueFolder() + "\n", nil
	case "postqueue":
		for _, m := range d.queue {
			text += fmt.Sprintf(`{"queue_name":%q,"queue_id":%q,"arrival_time":%d,`, m.folder(), m.id, m.arrival.Unix())
			text += fmt.Sprintf(`"recipients":[{"address":"b@example.net","delay_reason":%q}]}`, m.failure)
		}
		return text, nil
	}
	option, id, folders := argv[3], argv[4], argv[5:]
	i := slices.IndexFunc(d.queue, func(m queued) bool { return m.id == id })
	switch {
	case argv[0] == "postsuper":
		if i >= 0 && slices.Contains(folders, d.queue[i].folder()) {
			d.postsuper(option, i)
		}
		return "", nil
	case i < 0:
		return "", errors.New("no such message")
	case option == "-eq":
		return "sender: a@example.org\nrecipient: b@example.net\n*** MESSAGE FILE END\n", nil
	}
	return fmt.Sprintln(d.queue[i].number), nil
}

func (m queued) folder() string {
	switch {
	case m.held:
		return "hold"
	case m.sent:
		return "active"
	case m.deferred:
		return "deferred"
	}
	return "incoming"
}

// postsuper holds, releases or deletes a message. A held one has a file, which the agent locks.
func (d *mailDaemon) postsuper(option string, i int) {
	file := filepath.Join(d.queueFolder(), "hold", d.queue[i].id)
	if d.queue[i].held = option == "-h"; d.queue[i].held {
		must(os.MkdirAll(filepath.Dir(file), 0o700))
		must(os.WriteFile(file, nil, 0o600))
		return
	}
	if must(os.Remove(file)); option == "-d" {
		d.queue = slices.Delete(d.queue, i, i+1)
	}
}

// process returns the number of the daemon's process, or 0 if that does not work.
func (d *mailDaemon) process() (number int) {
	d.h.waitWhile(d.h.w.ctx, func() bool { return d.up && d.h.has(frozen) })
	defer d.h.w.mu.Unlock()
	if d.up && !d.mute && !d.suffers(hung) {
		return d.number
	}
	return 0
}

// smtpd is the server's side of one session. It outlives the agent, and ends with the daemon.
func (d *mailDaemon) smtpd(input io.Reader, output io.Writer) error {
	process, commands := d.process(), textproto.NewReader(bufio.NewReader(input))
	for reply := "220 ready"; process != 0 && d.process() == process; {
		if _, err := fmt.Fprint(output, reply, "\r\n"); err != nil || reply == "221 bye" {
			return err
		}
		if strings.HasPrefix(reply, "354") {
			lines, err := commands.ReadDotLines()
			if err != nil {
				return err
			}
			number, err := strconv.Atoi(lines[0])
			must(err)
			d.take(process, number)
			reply = "250 queued"
			continue
		}
		command, err := commands.ReadLine()
		if err != nil {
			return err
		}
		if reply = map[string]string{"DATA": "354 go on", "QUIT": "221 bye"}[command]; reply == "" {
			reply = "250 ok"
		}
	}
	return errGone
}

// take stores the message of another node. If a fault ends the daemon before it confirms that, SMTP
// cannot avoid a second copy.
func (d *mailDaemon) take(process, number int) {
	w := d.h.w
	if time.Sleep(storeTakes); d.process() != process {
		return
	}
	w.locked(func() { d.enqueue(number); d.taken[number] = time.Now() })
	if time.Sleep(storeTakes); d.process() != process {
		w.log.note(judge.Fact{Kind: judge.Excused, Excuse: judge.SecondCopy, Message: number})
	}
}

// Dial connects to the daemon's resolver, to another host's SMTP port, or to another agent.
func (p postfix) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if p.life.Err() != nil {
		return nil, errGone
	}
	if network == "unix" {
		return p.d.resolver()
	}
	if p.d.h.blocks(address) {
		return nil, errRefused
	}
	conn, err := p.d.h.wire.Dial(ctx, address)
	if err == nil {
		context.AfterFunc(p.life, func() { _ = conn.Close() })
	}
	return conn, err
}

// blocks reports whether a firewall keeps the host from an address.
func (h *host) blocks(address string) (blocked bool) {
	h.w.locked(func() { blocked = h.has(firewalled) })
	return blocked && h.w.daemonAt(address) == nil
}

// resolver answers one question: the mail goes to another server.
func (d *mailDaemon) resolver() (net.Conn, error) {
	if d.process() == 0 {
		return nil, errRefused
	}
	near, far := net.Pipe()
	go func() {
		_, _ = far.Read(make([]byte, 1000))
		_, _ = io.WriteString(far, "transport\x00smtp\x00flags\x000\x00\x00")
	}()
	return near, nil
}

// Listen opens the port of the agent's entry. Its connections end with the agent's process.
func (p postfix) Listen(port int) (net.Listener, error) {
	l, err := p.d.h.public.Listen(p.d.h.public.Address(port))
	if err != nil { // another daemon of the host has it
		l, err = p.d.h.public.Listen(p.d.h.public.Address(port + p.d.port))
	}
	return mortalListener{l, p.life}, err
}

type mortalListener struct {
	net.Listener
	life context.Context
}

func (l mortalListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		context.AfterFunc(l.life, func() { _ = conn.Close() })
	}
	return conn, err
}

// serveSMTP answers at the daemon's port until the world ends. No move without consent may use it.
func (d *mailDaemon) serveSMTP() {
	w := d.h.w
	l, err := d.h.public.Listen(d.address)
	must(err)
	context.AfterFunc(w.ctx, func() { _ = l.Close() })
	w.running.Go(func() {
		for {
			conn, err := mortalListener{l, w.ctx}.Accept()
			if err != nil {
				return
			}
			w.running.Go(func() {
				defer func() { _ = conn.Close() }()
				var accepts bool
				if w.locked(func() { accepts = d.accepts() }); accepts {
					_ = d.smtpd(conn, conn) // the client sees the end
				}
			})
		}
	})
}
