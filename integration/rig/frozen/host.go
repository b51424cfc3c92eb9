package frozen

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"testing"
)

// HostFile is the archive of a host on which the release ran three members and an agent.
const HostFile = "host.tar.gz"

// Host returns the files of the host in a fixture folder whose absolute paths match a
// pattern of path.Match. The empty pattern matches all. The test fails if there are none.
func Host(t testing.TB, dir, pattern string) map[string]string {
	t.Helper()
	file, err := os.Open(filepath.Join(dir, HostFile))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	files, archive := map[string]string{}, tar.NewReader(unpacked)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) && len(files) > 0 {
			return files
		}
		if err != nil {
			t.Fatalf("files %q in %s: %v", pattern, file.Name(), err)
		}
		name := "/" + header.Name
		if matches, _ := path.Match(pattern, name); header.Typeflag == tar.TypeReg && (matches || pattern == "") {
			content, err := io.ReadAll(archive)
			if err != nil {
				t.Fatal(err)
			}
			files[name] = string(content)
		}
	}
}

// ReadsWhole checks that the type T loses nothing of the JSON files that match a pattern, on the hosts
// of some fixture folders.
func ReadsWhole[T any](t testing.TB, dirs []string, pattern string) {
	t.Helper()
	for _, dir := range dirs {
		for name, was := range Host(t, dir, pattern) {
			var read T
			readErr := json.Unmarshal([]byte(was), &read)
			now, writeErr := json.Marshal(&read)
			if err := errors.Join(readErr, writeErr, Keeps(was, string(now))); err != nil {
				t.Errorf("%s of %s: %v", name, dir, err)
			}
		}
	}
}

// Keeps returns an error unless the JSON text now has all that the JSON text was has. It may
// have more keys, and more elements at the end of a list. English texts may differ.
func Keeps(was, now string) error {
	var before, after any
	if err := errors.Join(json.Unmarshal([]byte(was), &before), json.Unmarshal([]byte(now), &after)); err != nil {
		return err
	}
	return keeps("", before, after)
}

func keeps(at string, was, now any) error {
	switch was := was.(type) {
	case map[string]any:
		if now, ok := now.(map[string]any); ok {
			for key, value := range was {
				if key == "text" && was["code"] != nil {
					continue
				}
				if err := keeps(at+"."+key, value, now[key]); err != nil {
					return err
				}
			}
			return nil
		}
	case []any:
		if now, ok := now.([]any); ok && len(now) >= len(was) {
			for i := range was {
				if err := keeps(fmt.Sprintf("%s[%d]", at, i), was[i], now[i]); err != nil {
					return err
				}
			}
			return nil
		}
	}
	if !reflect.DeepEqual(was, now) {
		return fmt.Errorf("%s is %v, and was %v", at, now, was)
	}
	return nil
}
