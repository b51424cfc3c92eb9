package handover

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/queue"
)

// messageWithin is the longest time for the handover of one message.
const messageWithin = 5 * time.Minute

// Postfix is one instance of Postfix on this host.
type Postfix struct {
	Runner command.Runner
	Conf   *postconf.Reader
	// Simulation is nil in production.
	Simulation Simulation
}

// Simulation replaces Postfix's programs and the network in tests where agents run in virtual time.
type Simulation interface {
	Run(ctx context.Context, argv []string, input io.Reader, output io.Writer) error
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	Listen(port int) (net.Listener, error)
}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// run runs a program with more variables in its environment.
func (p Postfix) run(ctx context.Context, argv []string, input io.Reader, output io.Writer, env ...string) error {
	if p.Simulation != nil {
		return p.Simulation.Run(ctx, argv, input, output)
	}
	_, err := p.Runner.OutputOf(ctx, argv, func(cmd *exec.Cmd) {
		cmd.Stdin, cmd.Stdout, cmd.Env = input, output, append(cmd.Env, env...)
		if argv[0] == "postcat" {
			cmd.WaitDelay = 0 // otherwise a slow reader misses the end of a message, and gets no error
		}
	})
	return err
}

func (p Postfix) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	if p.Simulation != nil {
		return p.Simulation.Dial(ctx, network, address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// Tool runs one of Postfix's programs, and returns what it prints without its warnings.
func (p Postfix) Tool(ctx context.Context, name string, args ...string) (string, error) {
	var output strings.Builder
	var to io.Writer = &output
	if name == "postsuper" {
		to = nil // it gives up root, and then cannot open a pipe as maillog_file = /dev/stdout
	}
	err := p.toolTo(ctx, to, name, args...)
	return output.String(), err
}

func (p Postfix) toolTo(ctx context.Context, output io.Writer, name string, args ...string) error {
	return p.run(ctx, slices.Concat([]string{name, "-c", p.Conf.Folder()}, args), nil, output)
}

func (p Postfix) envelope(ctx context.Context, id string) (envelope, error) {
	text, err := p.Tool(ctx, "postcat", "-eq", id)
	if err != nil && strings.Contains(err.Error(), id+": No such file") { // it has left since the listing
		return envelope{}, queue.ErrBusy
	} else if err != nil {
		return envelope{}, err
	}
	return parseEnvelope(text)
}

// content writes the headers and the body of a message.
func (p Postfix) content(ctx context.Context, id string, to io.Writer) error {
	p.Runner.Within = messageWithin
	return p.toolTo(ctx, to, "postcat", "-hbq", id)
}

// settings are the settings of a Postfix that a handover depends on.
type settings struct {
	main postconf.Values
	// programs has the program of each transport in master.cf.
	programs map[string]string
	// filters are the content filters to which it gives mail.
	filters []string
}

var filterOption = regexp.MustCompile(`[\s{]content_filter\s*=\s*([^\s}]+)`)

func (p Postfix) settings(ctx context.Context) (settings, error) {
	main, err := p.Conf.Main(ctx)
	if err != nil {
		return settings{}, err
	}
	master, err := p.Conf.Services(ctx)
	return settingsOf(main, master), err
}

func settingsOf(main postconf.Values, master postconf.Services) settings {
	s := settings{main: main, programs: make(map[string]string), filters: []string{main["content_filter"]}}
	for _, service := range master {
		if service.Type == "unix" {
			s.programs[service.Name] = service.Program
		}
		for _, option := range filterOption.FindAllStringSubmatch(service.Command, -1) {
			s.filters = append(s.filters, option[1])
		}
	}
	return s
}

// addsCopies reports whether Postfix adds recipients by itself.
func (s settings) addsCopies() bool {
	return s.main["always_bcc"]+s.main["sender_bcc_maps"]+s.main["recipient_bcc_maps"] != ""
}

// heldFile returns the path of a message that is on hold, or "" if it is not.
func (s settings) heldFile(id string) (string, error) {
	folder := filepath.Join(s.main["queue_directory"], "hold")
	if _, err := os.Stat(filepath.Join(folder, id)); err == nil {
		return filepath.Join(folder, id), nil
	}
	// With hash_queue_names, the file is below folders whose names are single digits of base 16.
	for folders := []string{folder}; len(folders) > 0; folders = folders[1:] {
		for _, name := range append(strings.Split("0123456789ABCDEF", ""), id) {
			path := filepath.Join(folders[0], name)
			switch _, err := os.Stat(path); {
			case os.IsNotExist(err):
			case err != nil:
				return "", fmt.Errorf("read the queue: %w", err)
			case name == id:
				return path, nil
			default:
				folders = append(folders, path)
			}
		}
	}
	return "", nil
}
