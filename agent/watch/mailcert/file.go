package mailcert

import (
	"cmp"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"syscall"

	"roster/internal/diagnosis"
	"roster/internal/slice"
)

// largestFile is how many bytes of a file are read.
const largestFile = 1 << 20

// content is the result of one read.
type content struct {
	Files
	certificate, key string
	// unknown and unknownKey say why a file was not read.
	unknown, unknownKey string
	// fix is that of unknown.
	fix     string
	missing bool
}

// readAll reads all files, unless their names are unknown.
func readAll(names []Files, unknown error) []content {
	if unknown != nil {
		why := diagnosis.Of(unknown)
		return []content{{unknown: why.Cause, fix: why.Fix}}
	}
	return slice.Map(names, read)
}

func read(names Files) (c content) {
	names.Key = cmp.Or(names.Key, names.Certificate)
	if parts := readBundle(names.Bundle); names.Part < len(parts) {
		c = parts[names.Part]
	} else if names.Certificate != "" && len(parts) == 0 {
		var err, keyErr error
		c.certificate, err = readFile(names.Certificate)
		c.key, keyErr = readFile(names.Key)
		c.unknown, c.unknownKey, c.missing = text(err), text(keyErr), errors.Is(errors.Join(err, keyErr), os.ErrNotExist)
	}
	c.Files = names
	c.missing = c.missing && !c.Elsewhere && c.LoadedBy == ""
	return c
}

// readBundle returns each key of some files with the chain that follows it.
func readBundle(paths []string) (all []content) {
	for _, path := range paths {
		names := Files{Certificate: path, Key: path}
		whole, err := readFile(path)
		blocks := blocksIn(whole)
		if len(blocks) == 0 { // it probably has a key that this user may not read
			all = append(all, content{Files: names, unknown: text(err), unknownKey: text(err), missing: errors.Is(err, os.ErrNotExist)})
		}
		for _, block := range blocks {
			encoded := string(pem.EncodeToMemory(block))
			switch {
			case strings.HasSuffix(block.Type, "PRIVATE KEY"):
				all = append(all, content{Files: names, key: encoded})
			case block.Type != "CERTIFICATE":
			case len(all) == 0:
				all = append(all, content{Files: names, certificate: encoded})
			default:
				last := &all[len(all)-1]
				if last.certificate == "" {
					last.Certificate, last.unknown = path, ""
				}
				last.certificate += encoded
			}
		}
	}
	return all
}

func blocksIn(text string) (all []*pem.Block) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		all = append(all, block)
	}
	return all
}

// readFile reads a file as a daemon's OpenSSL does, which is not as text. OpenSSL skips the byte order
// mark of UTF-8, cannot read UTF-16, and ignores all bytes between the blocks.
func readFile(path string) (string, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	all, err := io.ReadAll(io.LimitReader(f, largestFile))
	return strings.TrimPrefix(string(all), "\ufeff"), err
}

// file is a certificate on disk.
type file struct {
	content
	// chain may be empty. fault says why a daemon cannot load it.
	chain chain
	fault string
	// place names its use in the daemon. That stays the same if its path or its type of key changes.
	place string
}

// parseAll decodes the files. It keeps those of was whose content is the same.
func parseAll(contents []content, was []*file, mustProve bool) (all []*file) {
	counts := make(map[string]int)
	for _, c := range contents {
		use := fmt.Sprint(c.At, c.Names)
		counts[use]++
		place := fmt.Sprint("file ", counts[use], " at ", use)
		f := fileAt(was, place)
		if f == nil || !reflect.DeepEqual(f.content, c) {
			f = parse(c, mustProve && c.LoadedBy == "")
			f.place = place
		}
		all = append(all, f)
	}
	return all
}

// fileAt returns the file with a place, or nil.
func fileAt(all []*file, place string) *file {
	return slice.Find(all, func(f *file) string { return f.place }, place)
}

// parse decodes the files. One that the agent cannot read is a fault only if it is missing, or if the
// agent must prove them good. An observer may not read keys.
func parse(c content, mustProve bool) *file {
	f := &file{content: c}
	if c.missing || mustProve && c.Certificate != "" {
		f.fault = cmp.Or(c.unknown, c.unknownKey)
	}
	if c.Certificate == "" || c.unknown != "" {
		return f
	}
	var err error
	if f.chain, err = parseChain(c.certificate); err != nil {
		f.fault = err.Error()
	} else if c.unknownKey == "" && (mustProve || !strings.Contains(c.key, "ENCRYPTED")) {
		f.fault = c.keyFault()
	}
	return f
}

func (c content) keyFault() string {
	switch _, err := tls.X509KeyPair([]byte(c.certificate), []byte(c.key)); {
	case err == nil:
		return ""
	case c.Key == c.Certificate:
		return "it does not have its key, and no `key_file` is set"
	default:
		return c.Key + " does not have its key (" + err.Error() + ")"
	}
}
