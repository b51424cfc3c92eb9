// Package doveconf reads the settings of one Dovecot from its files. A repeated question starts no
// process until a file changes or minutes have passed. The settings include passwords.
//
// The package must not know what a setting is used for. Begin reading at Reader.All. A Reader is safe
// for concurrent use. Callers share its results, and must not change them.
package doveconf

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/host/hosttool"
)

var errHeader = errors.New("doveconf does not print its version")

// Reader reads the settings of one Dovecot.
type Reader struct {
	config   string
	ask      hosttool.Ask
	includes includes
	program  *hosttool.Answers[Program]
	settings *hosttool.Answers[*Section]
}

// New returns the reader for a config file. "" stands for the default one.
func New(config string, ask hosttool.Ask) *Reader {
	return &Reader{config: config, ask: ask, program: hosttool.NewAnswers[Program](), settings: hosttool.NewAnswers[*Section]()}
}

// Config returns the config file, or "" for the default one.
func (r *Reader) Config() string { return r.config }

// Tool returns the command that runs one of Dovecot's programs with the config file.
func (r *Reader) Tool(name string, args ...string) []string {
	if r.config != "" {
		return slices.Concat([]string{name, "-c", r.config}, args)
	}
	return append([]string{name}, args...)
}

// All returns all settings, with their defaults. A value such as $name or <file is not expanded.
func (r *Reader) All(ctx context.Context) (*Section, error) { return r.read(ctx, "-aP") }

// For is like All, with the values that apply under filters such as "protocol=imap" or "remote=192.0.2.1".
func (r *Reader) For(ctx context.Context, filters ...string) (*Section, error) {
	args := []string{"-aP"}
	for _, filter := range filters {
		args = append(args, "-f", filter)
	}
	return r.read(ctx, args...)
}

// Written returns only the settings that differ from the defaults.
func (r *Reader) Written(ctx context.Context) (*Section, error) { return r.read(ctx, "-nP") }

// Named returns some settings or kinds of sections. Only then does Dovecot 2.4 print the default ports.
func (r *Reader) Named(ctx context.Context, names ...string) (*Section, error) {
	return r.read(ctx, names...)
}

// Dump returns the output of doveconf for options that choose another format. It starts a process each time.
func (r *Reader) Dump(ctx context.Context, args ...string) (string, error) {
	return r.ask(ctx, r.Tool("doveconf", args...)...)
}

func (r *Reader) read(ctx context.Context, args ...string) (*Section, error) {
	return r.settings.Get(ctx, r.Stamp(ctx), strings.Join(args, "\n"), func() (*Section, error) {
		text, err := r.Dump(ctx, args...)
		return Parse(text), err
	})
}

// Program describes the installed Dovecot.
type Program struct {
	// Series is a version such as "2.3".
	Series, DefaultConfig string
	// KeepsSessions is the line of a config with which a reload ends no session.
	KeepsSessions string
}

var header = regexp.MustCompile(`(?m)^# (\d+\.\d+)\..*: (/.*)$`)

// Program works also while the config is invalid.
func (r *Reader) Program(ctx context.Context) (Program, error) {
	return r.program.Get(ctx, ProgramStamp(), "", func() (Program, error) {
		text, err := r.ask(ctx, "doveconf", "-d")
		if match := header.FindStringSubmatch(text); match != nil {
			return Program{match[1], match[2], MissingToKeepSessions(Parse(text))}, nil
		}
		return Program{}, cmp.Or(err, errHeader)
	})
}

// Stamp returns a text that changes with the program, the config file and all that it includes.
func (r *Reader) Stamp(ctx context.Context) string {
	config := r.config
	if config == "" {
		installed, _ := r.Program(ctx) // reading the settings gives the error
		config = installed.DefaultConfig
	}
	return ProgramStamp() + r.includes.stamp(config)
}

// Edited returns when a file of the config was last changed, added or removed, or a later time.
// It ignores some files.
func (r *Reader) Edited(ctx context.Context, ignored ...string) time.Time {
	r.Stamp(ctx) // it finds the files
	return r.includes.edited(ignored)
}

// ProgramStamp returns a text that changes when another Dovecot is installed.
func ProgramStamp() string { return hosttool.Stamp(hosttool.Path("doveconf")) }
