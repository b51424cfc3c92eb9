package view

import (
	"bytes"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"roster/client/jsonform"
	"roster/proto/readable"
	"roster/proto/reasons"
)

// Format is an output format.
type Format string

// The output formats.
const (
	AsTable Format = "table"
	AsJSON  Format = "json"
	AsYAML  Format = "yaml"
)

// Formats returns the valid values of the flag.
func Formats() []string { return []string{string(AsTable), string(AsJSON), string(AsYAML)} }

// Print writes a message in a format. For the table format, it calls table.
//
// Members send the text of reasons. For commands that ask no member, Print
// fills it in. Print also cleans text from daemons, which could contain control
// characters for the terminal.
func Print(w io.Writer, format Format, message proto.Message, table func() string) error {
	readable.Message(message)
	var text []byte
	var err error
	switch format {
	case AsJSON:
		text, err = jsonform.Marshal(reasons.Filled(message))
	case AsYAML:
		text, err = jsonform.MarshalYAML(reasons.Filled(message))
	default:
		_, err := io.WriteString(w, table())
		return err
	}
	return line(w, text, err)
}

// PrintLine writes a message as one line of JSON. It is for streams.
func PrintLine(w io.Writer, message proto.Message) error {
	text, err := jsonform.MarshalCompact(message)
	return line(w, text, err)
}

func line(w io.Writer, text []byte, err error) error {
	if err != nil {
		return fmt.Errorf("print the answer: %w", err)
	}
	_, err = fmt.Fprintf(w, "%s\n", bytes.TrimSuffix(text, []byte("\n")))
	return err
}
