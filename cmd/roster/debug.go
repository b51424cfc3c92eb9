package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/diagnosis/redact"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func newDebug(sh *shell) *cobra.Command {
	d := &debugArchive{sh: sh}
	cmd := &cobra.Command{
		Use:   "debug [FILE]",
		Short: "Write an archive that you can attach to a bug report",
		Long: `Write an archive that you can attach to a bug report. You need the role admin. The command also
works without a leader, and then names the parts that are missing.

The archive contains:

- the versions, the topology, the nodes, the incidents and the last 1000 events
- the status, goroutines and metrics of each member

The archive contains no key, token or password of Roster, and no user's mail address. It leaves
out log lines and the output of your own commands, such as checks, because these can contain
passwords.

Read the files before you publish them. They contain the names and addresses of your hosts, and
texts from your servers and operators.

FILE must not exist. Its default is roster-debug-TIME.tar.gz.`,
		Args: arguments(0, 1),
	}
	cmd.Flags().BoolVar(&d.withOutput, "with-output", false, "also include log lines and the output of your own commands; they can contain passwords")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		name := cmp.Or(cmp.Or(args...), "roster-debug-"+time.Now().UTC().Format("20060102-150405")+".tar.gz")
		file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return fmt.Errorf("%w\n  fix: name a new file, in a folder that you may write", err)
		}
		parts, err := d.files(ctx, link)
		if err == nil {
			err = writeBundle(file, parts, time.Now())
		}
		if err = cmp.Or(err, file.Close()); err != nil {
			_ = os.Remove(name) // the first error says more
			return err
		}
		for _, part := range parts {
			if part.Err != nil {
				sh.printProse("Missing: %s: %s", part.Name, exit.Sentence(part.Err))
			}
		}
		return sh.printResult(&filev1.WrittenFiles{Files: []string{name}}, "Wrote %s.", name)
	})
}

// debugArchive collects the files of an archive.
type debugArchive struct {
	sh         *shell
	withOutput bool
}

// files asks the members for all parts of the archive.
func (d *debugArchive) files(ctx context.Context, link *connect.Link) ([]bundleFile, error) {
	sh := d.sh
	members, err := list(ctx, sh, v1.NewClusterServiceClient(link).ListMembers, &v1.ListMembersRequest{Stale: true})
	if err != nil {
		return nil, err
	}
	files := []bundleFile{d.jsonFile("version")(build(), nil), d.jsonFile("members")(members, nil)}
	asked := members.GetMembers()
	if len(asked) == 0 { // a member that has found no leader since its start may know no others
		asked = slice.Map(sh.connect.Members, func(address string) *v1.Member { return &v1.Member{Name: address, Address: address} })
	}
	for _, m := range asked {
		sh.printLine("Asking member %s …", m.GetName())
		own := d.memberFiles(ctx, link, m)
		if status.Code(own[0].Err) == codes.PermissionDenied {
			return nil, own[0].Err
		}
		files = append(files, own...)
	}
	topology, err := call(ctx, sh, v1.NewTopologyServiceClient(link).GetTopology, &v1.GetTopologyRequest{Stale: true})
	return append(files,
		d.jsonFile("topology")(topology.GetRevision().GetTopology(), err), // the comments of its file may have secrets
		d.jsonFile("nodes")(list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{Stale: true})),
		d.jsonFile("events")(call(ctx, sh, v1.NewEventServiceClient(link).ListEvents, &v1.ListEventsRequest{Stale: true})),
		d.jsonFile("incidents")(list(ctx, sh, v1.NewIncidentServiceClient(link).ListIncidents, &v1.ListIncidentsRequest{Stale: true})),
	), nil
}

// memberFiles returns what one member says. It returns at least one file.
func (d *debugArchive) memberFiles(ctx context.Context, link *connect.Link, m *v1.Member) []bundleFile {
	folder := "members/" + url.PathEscape(m.GetName()) + "/"
	one, err := link.On(m.GetAddress())
	if err != nil {
		return []bundleFile{{Name: folder, Err: err}}
	}
	var files []bundleFile
	switch process, err := call(ctx, d.sh, v1.NewDebugServiceClient(one).GetProcess, &v1.GetProcessRequest{}); status.Code(err) {
	case codes.OK:
		files = append(files,
			unpackedBundle(folder+"goroutines.txt", process.GetGoroutines()),
			bundleFile{Name: folder + "metrics.txt", Text: process.GetMetrics()},
			bundleFile{Name: folder + "version.txt", Text: []byte(process.GetVersion() + "\n")})
	default:
		return []bundleFile{{Name: folder, Err: err}}
	}
	own := metadata.AppendToOutgoingContext(ctx, client.OwnStateKey, "true")
	return append(files, d.jsonFile(folder+"status")(call(own, d.sh, v1.NewClusterServiceClient(one).GetStatus, &v1.GetStatusRequest{Stale: true})))
}

// jsonFile returns a function that makes a file of the results of a call.
func (d *debugArchive) jsonFile(name string) func(proto.Message, error) bundleFile {
	note := "see `roster status`, `node get` and `event list`, or add --with-output"
	if d.withOutput {
		note = ""
	}
	return func(answer proto.Message, err error) bundleFile {
		var text bytes.Buffer
		if err == nil {
			err = view.Print(&text, view.AsJSON, redact.ForOthers(reasons.Filled(answer), note), nil)
		}
		return bundleFile{Name: name + ".json", Text: text.Bytes(), Err: err}
	}
}
