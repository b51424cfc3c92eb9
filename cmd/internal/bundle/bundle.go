// Package bundle makes the archive of `roster debug`. It removes what looks like a secret from each file.
// It must not know the cluster or any command.
package bundle

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"
)

// File is one part of an archive. If it could not be read, Err says why.
type File struct {
	Name string
	Text []byte
	Err  error
}

// folder is the one folder of an archive.
const folder = "roster-debug/"

// Write writes the files as a compressed tar archive. The file missing.txt names those with an error.
func Write(w io.Writer, files []File, now time.Time) error {
	var missing strings.Builder
	var present []File
	for _, f := range files {
		if f.Err != nil {
			fmt.Fprintf(&missing, "%s: %v\n", f.Name, f.Err)
		} else {
			present = append(present, f)
		}
	}
	if missing.Len() > 0 {
		present = append(present, File{Name: "missing.txt", Text: []byte(missing.String())})
	}
	packer := gzip.NewWriter(w)
	archive := tar.NewWriter(packer)
	for _, f := range present {
		text := withoutSecrets(f.Text)
		if err := archive.WriteHeader(&tar.Header{Name: folder + f.Name, Mode: 0o600, Size: int64(len(text)), ModTime: now}); err != nil {
			return err
		}
		if _, err := archive.Write(text); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), packer.Close())
}

// Unpacked returns the file for a text that is compressed with gzip.
func Unpacked(name string, packed []byte) File {
	reader, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return File{Name: name, Err: err}
	}
	text, err := io.ReadAll(reader)
	return File{name, text, err}
}

// secrets match secrets in quoted texts. The cluster stores none of its own in these files, but the error
// of a check or an operator's reason may have one. The first and the second group stay.
var secrets = []*regexp.Regexp{
	regexp.MustCompile(`(://[^\s/:@"\\]*:)[^\s/"\\]+(@)`),
	regexp.MustCompile(`(?i)((?:pass|password|passwd|secret|token|key) ?= ?)(?:\\"[^"\\]*\\"|'[^'"\\]*'|[^\s"\\]+)()`),
	regexp.MustCompile(`(?i)(--password |password: |Authorization: \w+ )[^\s"\\]+()`),
	regexp.MustCompile(`(?i)(\\"\w*(?:password|secret|token)\\": ?\\")[^"\\]*()`),
	regexp.MustCompile(`((?: -u| --user) ?[^\s:"\\]+:)[^\s"\\]+()`),
	regexp.MustCompile(`(AUTH(?:ENTICATE)? PLAIN )[\w+/]{8,}=*()`),
	regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:[\w+/= ]|\\n)*()`),
}

func withoutSecrets(text []byte) []byte {
	for _, secret := range secrets {
		text = secret.ReplaceAll(text, []byte("${1}REMOVED${2}"))
	}
	return text
}
