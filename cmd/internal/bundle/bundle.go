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
	"strings"
	"time"

	"roster/internal/diagnosis/redact"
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
		text := redact.Secrets(f.Text) // an operator's reason or a daemon's error may have one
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
