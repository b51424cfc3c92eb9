package hosttool

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"roster/internal/diagnosis"
)

const usualDir = "/var/lib/roster/agent"

// UsualNftTable begins the name of each table. The removal of Roster's package finds them by it.
const UsualNftTable = "roster_gate"

// RunNft runs nft, and returns its output.
func RunNft(ctx context.Context, input []byte, arguments ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "nft", arguments...)
	cmd.Stdin = bytes.NewReader(input)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	switch {
	case err == nil:
		return out, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return nil, diagnosis.Errorf("nft is not installed; fix: install the package nftables")
	}
	first, _, _ := strings.Cut(stderr.String(), "\n")
	return nil, fmt.Errorf("nft %s: %w: %s", strings.Join(arguments, " "), err, first)
}

// NftTable returns a different name for each data folder, because agents in
// tests may share a network namespace.
func NftTable(dir string) string {
	if filepath.Clean(dir) == usualDir {
		return UsualNftTable
	}
	return fmt.Sprintf("%s_%08x", UsualNftTable, crc32.ChecksumIEEE([]byte(filepath.Clean(dir))))
}

// DeleteNftTable deletes a table, which need not exist.
func DeleteNftTable(ctx context.Context, name string) error {
	// The first line creates the table if it is missing. Otherwise the second
	// line would fail.
	_, err := RunNft(ctx, fmt.Appendf(nil, "table inet %s\ndelete table inet %[1]s\n", name), "-f", "-")
	return err
}

// NftGeneration returns a number that the kernel raises with each change of nftables, or 0 if it is unknown.
func NftGeneration() uint32 {
	const headerSize = 4 // of nfgenmsg
	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if err != nil {
		return 0
	}
	defer func() { _ = conn.Close() }()
	header := netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_GETGEN, Flags: netlink.Request}
	replies, err := conn.Execute(netlink.Message{Header: header, Data: make([]byte, headerSize)})
	if err != nil || len(replies) != 1 || len(replies[0].Data) < headerSize {
		return 0
	}
	attributes, _ := netlink.UnmarshalAttributes(replies[0].Data[headerSize:]) // after an error, there are none
	for _, a := range attributes {
		if a.Type == unix.NFTA_GEN_ID && len(a.Data) == 4 {
			return binary.BigEndian.Uint32(a.Data)
		}
	}
	return 0
}
