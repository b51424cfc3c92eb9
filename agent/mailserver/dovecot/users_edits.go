package dovecot

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"roster/agent/mailserver/setup"
)

// continueLine lets a lookup that has found its user go on to Roster's guard.
const continueLine = "result_success = continue-ok"

var errSeveralDatabases = errors.New("so Roster cannot know which one may answer for a user")

// databaseBlock is a passdb or a userdb in the text of a file.
type databaseBlock struct {
	// file is an index into the files, and body is the offset of the line after the opening brace.
	file, body int
	indent     string
	// decided means that the operator has said what follows a success.
	decided bool
}

var (
	databaseStart = regexp.MustCompile(`^([ \t]*)(passdb|userdb)(?:[ \t][^#={]*)?\{\s*(?:#.*\s*)?$`)
	blockStart    = regexp.MustCompile(`^[^#=]*\{\s*(?:#.*\s*)?$`)
	blockEnd      = regexp.MustCompile(`^\s*\}`)
	decision      = regexp.MustCompile(`^\s*(?:(?:passdb_|userdb_)?result_success\s*=|pass\s*=\s*yes)`)
	denial        = regexp.MustCompile(`^\s*(?:passdb_)?deny\s*=\s*yes`)
)

// databaseBlocks returns the blocks of a kind, without the passdbs that only deny.
func databaseBlocks(files []setup.File, kind string) (all []databaseBlock) {
	for i, f := range files {
		var block databaseBlock
		offset, depth, denies := 0, 0, false
		for line := range strings.Lines(f.Text) {
			offset += len(line)
			switch start := databaseStart.FindStringSubmatch(line); {
			case depth == 0 && start != nil && start[2] == kind:
				block, depth, denies = databaseBlock{file: i, body: offset, indent: start[1]}, 1, false
			case depth == 0:
			case blockStart.MatchString(line):
				depth++
			case blockEnd.MatchString(line):
				if depth--; depth == 0 && !denies {
					all = append(all, block)
				}
			case depth == 1:
				block.decided = block.decided || decision.MatchString(line)
				denies = denies || denial.MatchString(line)
			}
		}
	}
	return all
}

// continueLookups returns the operator's files with continueLine in the passdb and the userdb. With several
// of a kind, that line changes which one answers, so the operator must write it.
func continueLookups(files []setup.File) ([]setup.File, error) {
	files = slices.Clone(files)
	for _, kind := range []struct{ name, skip string }{{"passdb", "authenticated"}, {"userdb", "found"}} {
		blocks := databaseBlocks(files, kind.name)
		i := slices.IndexFunc(blocks, func(b databaseBlock) bool { return !b.decided })
		if i < 0 {
			continue
		}
		b, f := blocks[i], &files[blocks[i].file]
		if len(blocks) > 1 {
			return nil, fmt.Errorf("the config has %d blocks `%s`, %w\n  fix: write `%s` into each, and `skip = %s` into the later ones; "+
				"a master passdb needs `result_success = continue`. Begin with %s", len(blocks), kind.name, errSeveralDatabases, continueLine, kind.skip, f.Path)
		}
		f.Text = f.Text[:b.body] + b.indent + "  " + continueLine + "\n" + f.Text[b.body:]
	}
	return files, nil
}

// isIncluded reports whether one of some files names another in a line `!include`.
func isIncluded(files []setup.File, path string) bool {
	line := regexp.MustCompile(`(?m)^\s*!include(_try)?\s+"?` + regexp.QuoteMeta(path) + `"?\s*(#.*)?$`)
	return slices.ContainsFunc(files, func(f setup.File) bool { return line.MatchString(f.Text) })
}
