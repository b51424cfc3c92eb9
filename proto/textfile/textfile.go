// Package textfile turns the bytes of a file that a person has saved into text. It never guesses
// an encoding. It opens no files, and has no state.
package textfile

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Fix says how to correct a file that Decode refuses.
const Fix = "save the file as UTF-8"

// Error says where a file stops being text. It quotes nothing, since the file may be a secret.
type Error struct {
	// Line and Column count from 1. Columns are characters.
	Line, Column int
	Cause        string
}

func (e *Error) Error() string {
	return fmt.Sprintf("line %d, column %d: %s; fix: %s", e.Line, e.Column, e.Cause, Fix)
}

// Decode returns a file as UTF-8 without a byte order mark. The file has UTF-8, or UTF-16 with a
// mark. For any other file, Decode returns an *Error, and bytes that are not valid text.
func Decode(file []byte) ([]byte, error) {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), file) // these decoders never fail
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRune(text[at:])
		switch {
		case r == 0:
			return text, errorAfter(text[:at], "found a zero byte, as in a binary file or in UTF-16 without a byte order mark")
		case r == utf8.RuneError && size == 1:
			return text, errorAfter(text[:at], "found a byte that is not UTF-8, as in a file in Windows-1252")
		}
		at += size
	}
	return text, nil
}

func errorAfter(before []byte, cause string) *Error {
	line := before[bytes.LastIndexByte(before, '\n')+1:]
	return &Error{Line: 1 + bytes.Count(before, []byte("\n")), Column: 1 + utf8.RuneCount(line), Cause: cause}
}
