package main

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/cmd/internal/view"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/raftnode"
)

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
