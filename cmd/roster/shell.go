package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/raftnode"
)

// shell has the input and output of a command, and the flags that all commands
// share.
type shell struct {
	in       io.Reader
	out, err io.Writer
	connect  connect.Flags
	format   view.Format
	// wide is the value of --wide, which only some commands have.
	wide bool
	// notes has what noteStream holds back.
	notes strings.Builder
}

func newShell() *shell {
	return &shell{in: os.Stdin, out: os.Stdout, err: os.Stderr, format: view.AsTable}
}

// lookOf returns the style of tables on a stream.
func lookOf(w io.Writer) view.Look {
	columns, lines := terminal.Limits(w)
	return view.Look{Paint: terminal.PaintFor(w), Width: columns, Lines: lines}
}

// print writes an answer in the chosen format. The name of the cluster that
// answered stands above a table.
func (sh *shell) print(message proto.Message, table func(view.Look) string) error {
	return sh.printPlain(message, func(look view.Look) string { return sh.fitted(look, table) })
}

// fitted returns a view below the cluster's name, in the width of its stream.
func (sh *shell) fitted(look view.Look, table func(view.Look) string) string {
	look.Wide = sh.wide
	return sh.clusterLine(look) + look.Wrapped(table(look))
}

// clusterLine returns a line with the name of the cluster that answered, if any did.
func (sh *shell) clusterLine(look view.Look) string {
	if cluster := sh.connect.ClusterName(); cluster != "" {
		return look.Paint.Dim("Cluster "+cluster) + "\n"
	}
	return ""
}

// printPreview writes a table for the user before a question. It goes to the same stream
// as sentences.
func (sh *shell) printPreview(table func(view.Look) string) error {
	stream := sh.out
	if sh.format != view.AsTable {
		stream = sh.noteStream()
	}
	_, err := io.WriteString(stream, sh.fitted(lookOf(stream), table))
	return err
}

// printPlain is like print, but adds no name of a cluster, and wraps nothing. It is for files,
// and for views that do both themselves.
func (sh *shell) printPlain(message proto.Message, table func(view.Look) string) error {
	return view.Print(sh.out, sh.format, message, func() string { return table(lookOf(sh.out)) })
}

// show prints the answer to a read, or returns its error. The table shows one
// part of the response.
func show[Part any](sh *shell, response proto.Message, err error, table func(view.Look, Part) string, part Part) error {
	if err != nil {
		return err
	}
	return sh.print(response, func(look view.Look) string { return table(look, part) })
}

// exitIfChanged returns err. Without an error, it returns the exit code for changes if changed is true.
func exitIfChanged(err error, changed bool) error {
	if err == nil && changed {
		return exit.Quiet(exit.Changes)
	}
	return err
}

// printLine writes a sentence for the user. It goes to stdout, or to stderr if stdout
// has JSON or YAML.
func (sh *shell) printLine(format string, a ...any) {
	fmt.Fprintf(sh.messageStream(), format+"\n", a...)
}

// printProse is printLine for a sentence that may be long. Its commands must be in backquotes.
func (sh *shell) printProse(format string, a ...any) { say(sh.messageStream(), format, a...) }

// say writes an error, a warning or a line of progress. It wraps the text only on a terminal,
// because scripts search the lines of pipes and journals.
func say(w io.Writer, format string, a ...any) {
	fmt.Fprint(w, lookOf(w).Wrapped(fmt.Sprintf(format+"\n", a...)))
}

// messageStream returns the stream for sentences. Earlier notes appear before them.
func (sh *shell) messageStream() io.Writer {
	sh.releaseNotes()
	if sh.format == view.AsTable {
		return sh.out
	}
	return sh.err
}

// action is the work of a command that has a connection to the cluster.
type action func(ctx context.Context, link *connect.Link, args []string) error

// withLink runs a command with a connection to the cluster.
func (sh *shell) withLink(do action) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		link, err := sh.connect.Open()
		if err != nil {
			return err
		}
		defer link.Close()
		defer sh.sayIfStale(cmd, link)
		return do(cmd.Context(), link, args)
	}
}

// sayIfStale says how old the answers are that a command has shown, unless a leader has confirmed them.
func (sh *shell) sayIfStale(cmd *cobra.Command, link *connect.Link) {
	withFlag, _ := cmd.Flags().GetBool("stale") // many commands lack this flag
	if note := link.StaleNote(withFlag); note != "" {
		say(sh.noteStream(), "%s", note)
	}
}

// linkCommand completes a command that needs a connection to the cluster.
func (sh *shell) linkCommand(cmd *cobra.Command, do action) *cobra.Command {
	cmd.RunE = sh.withLink(do)
	return cmd
}

// readCommand completes a command that reads from the cluster, and adds --stale.
func (sh *shell) readCommand(cmd *cobra.Command, stale *bool, do action) *cobra.Command {
	addStaleFlag(cmd, stale)
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		err := do(ctx, link, args)
		if client.Reason(err) == client.NoLeader && !*stale {
			return fmt.Errorf("%w\n  fix: add --stale, to see what a member knew last", err)
		}
		return err
	})
}

func addStaleFlag(cmd *cobra.Command, stale *bool) {
	cmd.Flags().BoolVar(stale, "stale", false, "accept an answer that may be out of date, for example if there is no leader")
}

// printResult prints the answer to a write: a sentence for the table format, or else
// the response.
func (sh *shell) printResult(response proto.Message, format string, a ...any) error {
	return sh.printPlain(response, func(look view.Look) string { return view.Prose(look, fmt.Sprintf(format+"\n", a...)) })
}

// printData prints the result of a command as JSON or YAML. In the table format it prints
// nothing, because the command says the same with printLine.
func (sh *shell) printData(result proto.Message) error {
	return sh.printPlain(result, func(view.Look) string { return "" })
}

// memberFolder returns the result of a command that writes a member's data folder.
func memberFolder(dir string, made raftnode.Identity) *filev1.MemberFolder {
	return &filev1.MemberFolder{
		Data: dir, Cluster: made.ClusterName, ClusterId: made.ClusterID, Epoch: made.Epoch,
		Id: made.ID, Name: made.Name, Address: made.Address, RaftAddress: made.RaftAddress,
	}
}

// writtenCertificate returns the result of a command that has written a certificate of the
// cluster's own authority, and other files.
func writtenCertificate(files identity.Files, others ...string) *filev1.WrittenFiles {
	written := &filev1.WrittenFiles{Files: append([]string{files.CA, files.Cert}, others...)}
	if leaf, err := files.Leaf(); err == nil {
		written.Identity, written.ExpireTime = leaf.URIs[0].String(), timestamppb.New(leaf.NotAfter)
	}
	return written
}
