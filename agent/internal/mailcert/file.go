package mailcert

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
)

// largestFile is how many bytes of a file are read.
const largestFile = 1 << 20

// Files names a certificate and its key. Both are empty if the daemon keeps them in a database.
type Files struct {
	Certificate, Key string
	// Elsewhere is true if the paths may be those of a container.
	Elsewhere bool
}

// content is the result of one read.
type content struct {
	Files
	certificate, key string
	// unknown and unknownKey say why a file was not read.
	unknown, unknownKey string
	missing             bool
}

// read reads both files, unless their names are unknown.
func read(names Files, unknown error) content {
	c := content{Files: names, unknown: text(unknown)}
	if c.Key = cmp.Or(c.Key, c.Certificate); c.Certificate != "" {
		var err, keyErr error
		c.certificate, err = readFile(c.Certificate)
		c.key, keyErr = readFile(c.Key)
		c.unknown, c.unknownKey, c.missing = text(err), text(keyErr), !c.Elsewhere && errors.Is(errors.Join(err, keyErr), os.ErrNotExist)
	}
	return c
}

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
	// leaf may be nil. fault says why a daemon cannot load it.
	leaf  *x509.Certificate
	fault string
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
	if f.leaf, err = firstCertificate([]byte(c.certificate)); err != nil {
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

func firstCertificate(text []byte) (*x509.Certificate, error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			return x509.ParseCertificate(block.Bytes)
		}
	}
	return nil, errors.New("it has no certificate in PEM format")
}
