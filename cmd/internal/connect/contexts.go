package connect

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
)

// HostFile has the contexts of all users of this host.
const HostFile = "/etc/roster/client.yaml"

// UserFile returns the path of the user's own file, such as
// ~/.config/roster/config.yaml.
func UserFile() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("find the folder of the user's config: %w", err)
	}
	return filepath.Join(dir, "roster", "config.yaml"), nil
}

// Contexts has the contexts of the user and of the host, with absolute paths.
type Contexts struct {
	*filev1.ClientConfig
	// Files has the file of each context, by the context's name.
	Files map[string]string
}

// LoadContexts reads the files of the user and of the host. A file that does not exist
// has no contexts. The user's contexts hide those of the host with the same
// name. On a member's host, root has one more context, which no file has.
func LoadContexts() (Contexts, error) {
	var paths []string
	if own, err := UserFile(); err == nil { // a service may have no home
		paths = append(paths, own)
	}
	known := Contexts{ClientConfig: &filev1.ClientConfig{}, Files: map[string]string{}}
	for _, path := range append(paths, HostFile) {
		config, err := ReadContexts(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return known, err
		}
		known.Current = cmp.Or(known.GetCurrent(), config.GetCurrent())
		for _, c := range config.GetContexts() {
			if known.Files[c.GetName()] != "" {
				continue
			}
			for _, file := range []*string{&c.Ca, &c.Cert, &c.Key} {
				if *file != "" && !filepath.IsAbs(*file) {
					*file = filepath.Join(filepath.Dir(path), *file)
				}
			}
			known.Contexts = append(known.Contexts, c)
			known.Files[c.GetName()] = path
		}
	}
	known.addRoot(DefaultData)
	if known.GetCurrent() == "" && len(known.GetContexts()) > 0 {
		known.Current = known.GetContexts()[0].GetName()
	}
	return known, nil
}

// Find returns the context with a name, or the current one if the name is
// empty. It returns nil if no name is given and no file has a context.
func (k Contexts) Find(name string) (*filev1.Context, error) {
	name = cmp.Or(name, k.GetCurrent())
	if name == "" {
		return nil, nil
	}
	if c := slice.Find(k.GetContexts(), (*filev1.Context).GetName, name); c != nil {
		return c, nil
	}
	known := "no file has any"
	if names := slice.Map(k.GetContexts(), (*filev1.Context).GetName); len(names) > 0 {
		slices.Sort(names)
		known = "known are " + strings.Join(names, ", ")
	}
	return nil, fmt.Errorf("there is no context %q: %s\n  fix: choose one with --context or `roster context use`", name, known)
}

// SaveContext adds a context to a file, or replaces the one with the same name. It
// creates the file if necessary. The first context of a file becomes its
// current one.
func SaveContext(path string, c *filev1.Context) error {
	return change(path, func(config *filev1.ClientConfig) {
		same := func(other *filev1.Context) bool { return other.GetName() == c.GetName() }
		if i := slices.IndexFunc(config.GetContexts(), same); i >= 0 {
			config.Contexts[i] = proto.CloneOf(c)
		} else {
			config.Contexts = append(config.Contexts, proto.CloneOf(c))
		}
		config.Current = cmp.Or(config.GetCurrent(), c.GetName())
	})
}

// UseContext makes a context the current one of the user. It may be a context of the
// host.
func UseContext(name string) error {
	known, err := LoadContexts()
	if err != nil {
		return err
	}
	if _, err := known.Find(name); err != nil {
		return err
	}
	path, err := UserFile()
	if err != nil {
		return err
	}
	return change(path, func(config *filev1.ClientConfig) { config.Current = name })
}
