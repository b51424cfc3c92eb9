package main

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

// bundleFile is one part of an archive. If it could not be read, Err says why.
type bundleFile struct {
	Name string
	Text []byte
	Err  error
}

// bundleFolder is the one folder of an archive.
const bundleFolder = "roster-debug/"

// writeBundle writes the files as a compressed tar archive. The file missing.txt names those with an error.
// It removes what looks like a secret from each file.
func writeBundle(w io.Writer, files []bundleFile, now time.Time) error {
	var missing strings.Builder
	var present []bundleFile
	for _, f := range files {
		if f.Err != nil {
			fmt.Fprintf(&missing, "%s: %v\n", f.Name, f.Err)
		} else {
			present = append(present, f)
		}
	}
	if missing.Len() > 0 {
		present = append(present, bundleFile{Name: "missing.txt", Text: []byte(missing.String())})
	}
	packer := gzip.NewWriter(w)
	archive := tar.NewWriter(packer)
	for _, f := range present {
		text := redact.Secrets(f.Text) // an operator's reason or a daemon's error may have one
		if err := archive.WriteHeader(&tar.Header{Name: bundleFolder + f.Name, Mode: 0o600, Size: int64(len(text)), ModTime: now}); err != nil {
			return err
		}
		if _, err := archive.Write(text); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), packer.Close())
}

// unpackedBundle returns the file for a text that is compressed with gzip.
func unpackedBundle(name string, packed []byte) bundleFile {
	reader, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return bundleFile{Name: name, Err: err}
	}
	text, err := io.ReadAll(reader)
	return bundleFile{name, text, err}
}
