package identity

import (
	"crypto/tls"
	"fmt"
	"io"
	"os"
)

// maxFile is the size limit of a PEM file, in bytes. It protects the memory if a path is wrong.
const maxFile = 4 << 20

func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxFile+1))
	if len(content) > maxFile {
		return nil, fmt.Errorf("%s is larger than 4 MiB, so it is not a certificate or a key", path)
	}
	return content, err
}

// readKeyPair reads a certificate and its key. If they are in one file, it reads that file
// only once, because a renewal may replace it at any moment.
func readKeyPair(certPath, keyPath string) (tls.Certificate, error) {
	certificate, err := readFile(certPath)
	key := certificate
	if err == nil && keyPath != certPath {
		key, err = readFile(keyPath)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certificate, key)
}

// Exposed returns those of the files that all users of the host may read or write. It
// ignores files that do not exist.
func Exposed(paths ...string) (exposed []string) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o006 != 0 {
			exposed = append(exposed, path)
		}
	}
	return exposed
}
