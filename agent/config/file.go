package config

import (
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// File is a config as it is written, without defaults. A command that changes a config uses it.
type File struct {
	Path    string
	Content *filev1.AgentConfig
	text    string
}

// ReadFile reads a config that may be incomplete.
func ReadFile(path string) (File, error) {
	src, err := readConfig(path)
	if err != nil {
		return File{}, err
	}
	f := File{Path: path, Content: &filev1.AgentConfig{}, text: string(src)}
	return f, configFile.Read(path, src, f.Content).Check(nil)
}

// Resolve returns the config that the agent would read if the file had this content.
func (f File) Resolve(content *filev1.AgentConfig) Config {
	return configOf(proto.CloneOf(content), filepath.Dir(f.Path))
}

// Replace writes another content, if the agent would accept it. The comments at the top stay. Other comments
// and the layout cannot, so a file that a person has edited is first copied, and the new one names the copy.
func (f File) Replace(content *filev1.AgentConfig) error {
	if proto.Equal(content, f.Content) {
		return nil
	}
	heading, body := leadingComments(f.text), string(strictyaml.Format(content))
	if _, err := parseConfig(f.Path, []byte(heading+body), nil); err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(f.Path)
	if err != nil {
		return err
	}
	if edited := f.text != heading+string(strictyaml.Format(f.Content)); edited {
		kept := f.Path + time.Now().UTC().Format(".20060102-150405")
		if err := atomicfile.Write(kept, []byte(f.text), 0o600); err != nil {
			return err
		}
		heading += "# Roster has rewritten this file. Your version, with its comments, is " + filepath.Base(kept) + "\n"
	}
	if err := atomicfile.Write(target, []byte(heading+body), privateMode); err != nil { // an existing file keeps its mode
		return err
	}
	return keepPrivate(target)
}

func leadingComments(text string) (comments string) {
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "#") {
			break
		}
		comments += line
	}
	return comments
}
