package config

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"
)

func TestAConfigThatOthersMayChangeIsRefused(t *testing.T) {
	for _, c := range []struct {
		name         string
		file, folder os.FileMode
		refused      bool
	}{
		{"only the owner may write", 0o644, 0o755, false},
		{"a group may write the file", 0o664, 0o755, true},
		{"all may write the file", 0o646, 0o755, true},
		{"all may replace the file", 0o600, 0o777, true},
		{"all may add files to the folder", 0o600, 0o777 | os.ModeSticky, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			folder := filepath.Join(t.TempDir(), "roster")
			path := filepath.Join(folder, "agent.yaml")
			link := filepath.Join(t.TempDir(), "agent.yaml")
			err := errors.Join(os.Mkdir(folder, 0o700), os.WriteFile(path, []byte(good), 0o600),
				os.Chmod(path, c.file), os.Chmod(folder, c.folder), os.Symlink(path, link))
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{path, link} {
				if _, err := Load(name); errors.Is(err, ErrWritable) != c.refused {
					t.Errorf("%s: %v", name, err)
				}
			}
		})
	}
}

func TestOtherUsersCannotReadAConfigThatRosterWrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "agent.yaml")
	isPrivate := func(when string) {
		t.Helper()
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o640 {
			t.Errorf("%s: %v, %v", when, info.Mode(), err)
		}
	}
	if err := WriteNew(path, []byte("node: mail-1\ndir: agent\nmembers: [127.0.0.1:7401]\n")); err != nil {
		t.Fatal(err)
	}
	isPrivate("a new file")
	file, err := ReadFile(path)
	if err = errors.Join(err, os.Chmod(path, 0o644)); err != nil {
		t.Fatal(err)
	}
	next := proto.CloneOf(file.Content)
	next.Zone = "a1"
	if err := file.Replace(next); err != nil {
		t.Fatal(err)
	}
	isPrivate("a file of an older release that is rewritten")
}
