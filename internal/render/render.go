// Package render writes the configs of load balancers and other files that follow the
// cluster's endpoints. It owns the formats, the data that templates get, when a file is rendered,
// and how it is replaced. It must not know flags. Begin reading at Renderer.
package render

import (
	"bytes"
	"embed"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"

	"roster/internal/render/statsocket"
	v1 "roster/proto/roster/v1"
	"roster/proto/textfile"
)

// Options are the operator's choices.
type Options struct {
	// Bind has the IP addresses at which the balancer listens. Empty: all addresses.
	Bind []string
	// Ports overrides the balancer's port, by the name of a backend. 0 means no port.
	Ports map[string]uint16
	// Region makes the nodes of other regions backups. Empty: none is a backup.
	Region string
	// HTTPSCert is a file with a certificate and its key. With it, the balancer ends TLS for the
	// services that speak HTTP.
	HTTPSCert string
	// AllowOneAddress accepts that a mail server sees the balancer's address for all clients.
	AllowOneAddress bool
	// AllowPlainPasswords accepts that the requests of web clients cross a network without TLS.
	AllowPlainPasswords bool
	// PinFolder gets the certificates of nodes that sign them themselves. Empty: such nodes cannot be verified.
	PinFolder string
	// ACMEHTTP opens port 80 for the HTTP-01 challenges of the nodes.
	ACMEHTTP bool
	// Domain is the mail domain that gets DNS records.
	Domain string
	// Fragment leaves out what belongs into the operator's own file for HAProxy.
	Fragment bool
	// Socket is the path of HAProxy's stats socket. Empty: it has none.
	Socket string
	// Once means that no renderer keeps running beside the file.
	Once bool
	Host Host
	// Last is the file that the new one replaces. It may be empty.
	Last []byte

	// last is what Last says.
	last lastFile
	// lastPorts has the ports in Last, by the name of a backend.
	lastPorts map[string]uint16
	// headerless has the names of the backends to which an operator's template sends no PROXY header.
	headerless map[string]bool
	// disabled has the servers that an operator has disabled in HAProxy.
	disabled map[route]bool
	// outcomes has the results of Renderer.Trials, by address. It is nil if nothing is tried.
	outcomes map[string]outcome
}

// File is a rendered file.
type File struct {
	Text []byte
	// Notes name what was left out or guessed, each with its fix.
	Notes []Note
	// Risks are the unsafe parts that the file keeps or leaves out.
	Risks []*v1.BalancerRisk
	// Fallback is set only beside an error of Renderer.Watch. It is the last file without its temporary weights.
	Fallback *File

	// addresses are those from which the balancer reaches the nodes, if the file decides which ports it uses.
	addresses []netip.Addr
	// ports is set together with addresses.
	ports []offeredPort
	// attempts are as in Config. A format also returns them beside an error.
	attempts []attempt
	// pins and bundles have the files in pinFolder that the text needs.
	pins      map[string][]byte
	bundles   []bundle
	pinFolder string

	// socket is empty unless the file is for an HAProxy that Roster can ask. version is the name of
	// a backend that only this file has. checked has the backends with a check of HAProxy's own, and
	// mayEnd those whose sessions Roster may end.
	socket          statsocket.Socket
	version         string
	checked, mayEnd []string
	// ready has the service of each server that HAProxy should be able to use.
	ready map[route]string
	// lasting has the lasting weight of each server that gets its weight from its agent.
	lasting map[route]int
}

// Note is something that the operator should know about a file.
type Note struct {
	Kind NoteKind
	Text string
}

// NoteKind is the subject of a note.
type NoteKind uint8

// Kinds of notes.
const (
	// BadText means that a node sent a name or an address that no config can hold.
	BadText NoteKind = iota + 1
	// NoPort means that a backend has no port, since another one has it, or since its daemons await their start.
	NoPort
	// NoAgentPort means that nodes cannot tell the balancer of their drains.
	NoAgentPort
	// WrongHeader means that the balancer cannot send the PROXY header that a node needs.
	WrongHeader
	// NoSuchBackend means that Options.Ports names a backend that does not exist now.
	NoSuchBackend
	// NoSuchRegion means that no node is in Options.Region.
	NoSuchRegion
	// NotPublished means that DNS does not lead other hosts to some nodes.
	NotPublished
	// NoAddress means that the name of a node has no address.
	NoAddress
	// MixesUsers means that balancing corrupts the mailboxes of a Dovecot.
	MixesUsers
	// DifferentPorts means that the nodes of a service disagree about the port that the balancer takes from them.
	DifferentPorts
	// Kept means that the file has an unsafe part, because the last file had it.
	Kept
	// Refused means that the file leaves an unsafe part out.
	Refused
)

// Format makes a file from the backends of a cluster.
type Format func(*v1.Traffic, Options) (File, error)

//go:embed *.tmpl
var templates embed.FS

var haproxyAbilities = abilities{asksAgents: true, anyHeader: true, hasSocket: true, passesChallenges: true}

// formats has the formats that are built in.
var formats = map[string]Format{
	"haproxy": builtIn("haproxy.tmpl", haproxyAbilities),
	"nginx":   nginxFile,
	Zone:      zoneFile,
	Records:   recordsFile,
}

// Names returns the names of the formats that are built in.
func Names() []string { return slices.Sorted(maps.Keys(formats)) }

// Named returns a format that is built in, or nil.
func Named(name string) Format { return formats[name] }

// builtInFuncs are the functions that an operator's template does not get.
var builtInFuncs = template.FuncMap{
	"rareCheck": rareCheck, "challenges": challengesOf, "holders": holdersOf,
	"isWeb": isWeb, "pathPattern": pathPattern, "serverIDs": serverIDs, "hashedServers": hashedServers,
	"verification": verificationOf, "nodeNames": nodeNamesOf, "isChallenge": isChallenge, "agentRequest": agentRequest,
}

func builtIn(file string, can abilities) Format {
	return func(in *v1.Traffic, o Options) (File, error) {
		isDisabled := func(b *Backend, s Server) bool { return o.disabled[route{b.Name, s.Node}] }
		t, err := newTemplate(file).Funcs(builtInFuncs).Funcs(template.FuncMap{"isDisabled": isDisabled}).ParseFS(templates, file)
		if err != nil {
			return File{}, fmt.Errorf("built-in template: %w", err)
		}
		o.last = readLastFile(o.Last)
		o.lastPorts = o.last.ports()
		config, text, err := execute(t, in, o, can)
		if err != nil {
			return File{attempts: config.attempts}, err
		}
		result := File{Text: text, Notes: config.Notes, Risks: config.risks, attempts: config.attempts, addresses: config.ownAddresses(o)}
		result.ports = config.offeredPorts(o)
		result.pins, result.bundles, result.pinFolder = config.pins(), config.bundles(), o.PinFolder
		if can.hasSocket && o.Socket != "" {
			result.addSocket(config)
		}
		return result, nil
	}
}

// Template returns the format of an operator's template. path is for its errors.
func Template(path string, file []byte) (Format, error) {
	text, err := textfile.Decode(file)
	if err != nil {
		return nil, fmt.Errorf("the template %s: %w", path, err)
	}
	t, err := newTemplate(filepath.Base(path)).Parse(string(text))
	if err != nil {
		return nil, fmt.Errorf("%w\n  fix: correct %s; docs/reference/templates.md describes templates", err, path)
	}
	if t.Tree == nil || parse.IsEmptyTree(t.Root) {
		return nil, fmt.Errorf("the template %s writes nothing\n  fix: put its text outside of comments and `define`; docs/reference/templates.md has an example", path)
	}
	return func(in *v1.Traffic, o Options) (File, error) { return ownFile(t, in, o) }, nil
}

// ownFile fills in an operator's template.
func ownFile(t *template.Template, in *v1.Traffic, o Options) (File, error) {
	can := abilities{anyHeader: true, own: true}
	o.last = readOwnFile(o.Last, in)
	o.headerless = headerlessBackends(t, in, o, can)
	config, text, err := execute(t, in, o, can)
	if err != nil {
		return File{}, err
	}
	if len(config.guessed) > 0 && !o.last.exists && usesListeners(t, *config, text) {
		return File{}, fmt.Errorf("%w: several stores want one port\n  fix: give each store its own port, and only one of %s",
			ErrUnsafe, strings.Join(config.guessed, ", "))
	}
	isAboutPorts := func(n Note) bool { return n.Kind == DifferentPorts }
	if !slices.ContainsFunc(config.Notes, isAboutPorts) {
		return fileOfTemplate(t, config, text, o), nil
	}
	if !usesListeners(t, *config, text) {
		config.Notes = slices.DeleteFunc(config.Notes, isAboutPorts)
		return fileOfTemplate(t, config, text, o), nil
	}
	o.lastPorts = portsInOwnFile(o.Last, config.Backends, func(ports map[string]uint16) ([]byte, error) {
		tried := o
		tried.lastPorts = ports
		_, text, err := execute(t, in, tried, can)
		return text, err
	})
	if config, text, err = execute(t, in, o, can); err != nil {
		return File{}, err
	}
	return fileOfTemplate(t, config, text, o), nil
}

func fileOfTemplate(t *template.Template, config *Config, text []byte, o Options) File {
	file := File{Text: text, Notes: config.Notes, Risks: config.risks, attempts: config.attempts}
	if writesPorts(t, config, config.Backends...) {
		file.addresses, file.ports = config.ownAddresses(o), config.offeredPorts(o)
	}
	return file
}

// usesListeners reports whether a template needs the listeners to write a text.
func usesListeners(t *template.Template, config Config, text []byte) bool {
	config.Listeners = nil
	var without bytes.Buffer
	return t.Execute(&without, &config) != nil || !bytes.Equal(without.Bytes(), text)
}

func newTemplate(name string) *template.Template {
	return template.New(name).Funcs(template.FuncMap{"join": strings.Join})
}

func execute(t *template.Template, in *v1.Traffic, o Options, can abilities) (*Config, []byte, error) {
	config, err := newConfig(in, o, can)
	if err != nil {
		return config, nil, err
	}
	var text bytes.Buffer
	if err := t.Execute(&text, config); err != nil {
		return config, nil, fmt.Errorf("%w\n  fix: docs/reference/templates.md lists the fields that a template can use", err)
	}
	return config, text.Bytes(), nil
}
