package ports

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/authority"
)

// File returns the path of the ports that a member has inherited.
func File(dir string) string { return filepath.Join(dir, "ports.json") }

// KeyFile returns the path of the TSIG key that a member has inherited.
func KeyFile(dir string) string { return filepath.Join(dir, "dns.key") }

// Save writes inherited ports to a data folder, with the TSIG key if they have it. It returns what it has written.
func Save(dir string, inherited *v1.MemberPorts) (*v1.MemberPorts, error) {
	own := proto.CloneOf(inherited)
	if sealed := own.GetSealedDnsKey(); len(sealed) > 0 {
		key, err := authority.UnsealSecret(dir, sealed)
		if err == nil {
			err = atomicfile.Write(KeyFile(dir), key, 0o600)
		}
		if err != nil {
			return nil, fmt.Errorf("store the TSIG key: %w", err)
		}
		own.DnsKeyFile, own.SealedDnsKey = filepath.Base(KeyFile(dir)), nil
	}
	text, err := protojson.MarshalOptions{Multiline: true, UseProtoNames: true}.Marshal(own)
	if err == nil {
		err = atomicfile.Write(File(dir), append(text, '\n'), 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("store the member's ports: %w", err)
	}
	return own, nil
}

// Load returns the ports that Save has written, or nil.
func Load(dir string) (*v1.MemberPorts, error) {
	text, err := os.ReadFile(File(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	own := &v1.MemberPorts{}
	if err == nil {
		err = protojson.Unmarshal(text, own)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w; fix: correct or delete that file", File(dir), err)
	}
	if own.GetDnsKeyFile() != "" && !filepath.IsAbs(own.GetDnsKeyFile()) {
		own.DnsKeyFile = filepath.Join(dir, own.GetDnsKeyFile())
	}
	return own, nil
}
