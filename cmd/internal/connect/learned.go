package connect

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
)

// Commands keep the addresses that a cluster has named, so that they find another member when those that
// they were given are gone. If possible, these addresses replace those of the context. Otherwise they go into
// learnedFile, under the addresses that were given.

// learnedFile is in the folder of the user's contexts.
const learnedFile = "members.json"

// learnedEntry has the members of the cluster that was reached through some addresses, with an authority.
type learnedEntry struct {
	Given   []string `json:"given"`
	CA      string   `json:"ca,omitempty"`
	Members []string `json:"members"`
}

func (e learnedEntry) isFor(c *filev1.Context) bool {
	return e.CA == c.GetCa() && slices.Equal(e.Given, sorted(c.GetMembers()))
}

func sorted(addresses []string) []string { return slices.Sorted(slices.Values(addresses)) }

// Learn keeps the sorted addresses of a cluster's members. c has no name if it stands for flags or variables.
func Learn(c *filev1.Context, members []string) error {
	if c.GetName() != "" {
		known, err := LoadContexts() // an earlier call may have changed the context
		if err != nil {
			return err
		}
		if c, err = known.Find(c.GetName()); err != nil {
			return err
		}
		if replaceMembers(known.Files[c.GetName()], c, members) {
			return nil
		}
	}
	return remember(c, members)
}

// replaceMembers writes the members into a context, and reports whether it has them now. It changes no context
// that reaches the members by other addresses, and no file that people write: their comments would be lost.
func replaceMembers(path string, c *filev1.Context, members []string) bool {
	if slices.Equal(c.GetMembers(), members) {
		return true
	}
	isNamed := func(member string) bool { return slices.Contains(c.GetMembers(), member) }
	if !slices.ContainsFunc(members, isNamed) || !isWrittenByRoster(path) {
		return false
	}
	err := change(path, func(config *filev1.ClientConfig) {
		for _, own := range config.GetContexts() {
			if own.GetName() == c.GetName() {
				own.Members = members
			}
		}
	})
	return err == nil // a user may not write the host's file
}

func isWrittenByRoster(path string) bool {
	config, err := ReadContexts(path)
	if err != nil {
		return false
	}
	text, err := readFile(path)
	return err == nil && bytes.Equal(text, format(config))
}

// Learned returns the members that Learn has kept outside a context, or nil.
func Learned(c *filev1.Context) []string {
	path, err := learnedPath(c)
	if err != nil {
		return nil
	}
	for _, entry := range readLearned(path) {
		if entry.isFor(c) {
			return entry.Members
		}
	}
	return nil
}

func remember(c *filev1.Context, members []string) error {
	if slices.Equal(members, sorted(c.GetMembers())) {
		members = nil
	}
	if slices.Equal(members, Learned(c)) {
		return nil
	}
	path, err := learnedPath(c)
	if err != nil {
		return err
	}
	unlock, err := lockFolder(filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("keep the members: %w", err)
	}
	defer unlock()
	entries := slices.DeleteFunc(readLearned(path), func(e learnedEntry) bool { return e.isFor(c) })
	if members != nil {
		entries = append(entries, learnedEntry{Given: sorted(c.GetMembers()), CA: c.GetCa(), Members: members})
	}
	text, err := json.MarshalIndent(entries, "", "  ")
	if err == nil {
		err = atomicfile.Write(path, append(text, '\n'), 0o644)
	}
	if err != nil {
		return fmt.Errorf("keep the members: %w", err)
	}
	return nil
}

// learnedPath returns the path of learnedFile. For a service without a home, it is beside the certificate.
func learnedPath(c *filev1.Context) (string, error) {
	beside, err := UserFile()
	if err != nil && c.GetCert() != "" {
		beside, err = c.GetCert(), nil
	}
	return filepath.Join(filepath.Dir(beside), learnedFile), err
}

// readLearned returns no entries for a missing or damaged file. The cluster names its members again.
func readLearned(path string) (entries []learnedEntry) {
	text, err := readFile(path)
	if err != nil || json.Unmarshal(text, &entries) != nil {
		return nil
	}
	return entries
}
