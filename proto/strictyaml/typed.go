package strictyaml

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"unicode/utf8"
)

var (
	// needsShell matches a command line with more than words and quotes.
	needsShell  = regexp.MustCompile("[|&;<>$`*\\\\]|^\\w+=")
	commaList   = regexp.MustCompile(`^[^\s,]+(\s*,\s*[^\s,]+)+$`)
	quotedText  = regexp.MustCompile(`"([^"]*)"|'([^']*)'`)
	shellWord   = regexp.MustCompile(`(` + quotedText.String() + `|\S)+`)
	addressLike = regexp.MustCompile(quotedText.String() + `|\[[\w:.%]+\]:\d+|[\w:.%/]+`)
	commaNumber = regexp.MustCompile(`: +([0-9]+(?:,[0-9]+)+) *[,}]`)
)

// entriesOf splits text that stands in place of a list: names with commas between them, or a command line.
func entriesOf(text string) []string {
	if needsShell.MatchString(text) {
		return []string{"sh", "-c", text}
	}
	if commaList.MatchString(text) {
		text = strings.ReplaceAll(text, ",", " ")
	}
	words := shellWord.FindAllString(text, -1)
	for i, word := range words {
		words[i] = quotedText.ReplaceAllString(word, "$1$2")
	}
	return words
}

// addressAt returns a fault if an IPv6 address without quotes is at a position, or nil.
func (s source) addressAt(at Position) *Error {
	const mostWords = 200
	line := s.line(at.Line)
	for _, match := range addressLike.FindAllStringIndex(line, mostWords) {
		word, column := line[match[0]:match[1]], utf8.RuneCountInString(line[:match[0]])+1
		if at.Column < column-1 || at.Column > column+len(word) || !isIPv6(word) {
			continue
		}
		fix := fmt.Sprintf("write it in quotes: %q", word)
		if at.Column < column {
			fix = fmt.Sprintf("write %q, without these brackets", word)
		}
		return s.fault(RuleQuote, Position{at.Line, min(at.Column, column)}, "YAML does not read the address "+word+" as text here", fix)
	}
	return nil
}

func isIPv6(word string) bool {
	word, _, _ = strings.Cut(word, "/")
	word, _, _ = strings.Cut(strings.TrimPrefix(word, "["), "]")
	address, err := netip.ParseAddr(word)
	return err == nil && address.Is6()
}

// commaAt returns a fault if a position is inside a number such as 2,000, or nil. Between braces,
// YAML reads 000 as the next key.
func (s source) commaAt(at Position) *Error {
	line := s.line(at.Line)
	match := commaNumber.FindStringSubmatchIndex(line)
	if match == nil {
		return nil
	}
	number, column := line[match[2]:match[3]], utf8.RuneCountInString(line[:match[2]])+1
	if at.Column < column || at.Column > column+len(number) {
		return nil
	}
	return s.fault(RuleNumber, Position{at.Line, column}, "the comma in "+number+" ends the number", "write thousands without a mark, and decimals with a point")
}

// refuseTyped reports whether find has a better fault for a position, and adds it.
func (r *reader) refuseTyped(at Position, find func(Position) *Error) bool {
	if len(r.faults) > maxFaults { // each search reads the file
		return true
	}
	fault := find(at)
	if fault != nil {
		r.faults = append(r.faults, fault)
	}
	return fault != nil
}
