package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
)

func TestARewrittenConfigLosesNothingThatAPersonWrote(t *testing.T) {
	const text = "# top\nnode: mail-1 # why\ndir: data\nmembers: [\"127.0.0.1:7401\"]\n"
	for name, saved := range map[string]string{
		"plain":   text,
		"Windows": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"aliases": "node: mail-1\nzone: &folder data\n<<: {dir: *folder, members: [127.0.0.1:7401]}\n",
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "agent.yaml")
			if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
				t.Fatal(err)
			}
			rename := func(node string) error {
				f, err := ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				next := proto.CloneOf(f.Content)
				next.Node = node
				return f.Replace(next)
			}
			if rename("") == nil {
				t.Error("a config without a node was written")
			}
			for _, node := range []string{"mail-1", "mail-2", "mail-3"} {
				if err := rename(node); err != nil {
					t.Fatal(err)
				}
			}
			if f, err := ReadFile(path); err != nil || f.Content.GetNode() != "mail-3" || f.Content.GetDir() != "data" {
				t.Errorf("the file has %v, %v", f.Content, err)
			}
			if info, _ := os.Stat(path); info.Mode().Perm() != 0o600 {
				t.Errorf("the mode is now %v", info.Mode())
			}
			copies, _ := filepath.Glob(path + ".*")
			if len(copies) != 1 {
				t.Fatalf("the copies are %v", copies)
			}
			if kept, _ := os.ReadFile(copies[0]); string(kept) != saved {
				t.Errorf("the copy has %q", kept)
			}
		})
	}
}
