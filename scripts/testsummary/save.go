package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
)

// resultLines returns a line "pass|fail|skip PACKAGE [TEST]" for each result.
func resultLines(results map[key]*result) (lines []string) {
	for _, k := range sorted(results) {
		action := results[k].action
		if results[k].failed() {
			action = "fail"
		}
		lines = append(lines, action+" "+k.String())
	}
	return lines
}

// save appends lines to the file that ROSTER_RESULTS names, if it names one.
func save(out io.Writer, lines []string) {
	path := os.Getenv("ROSTER_RESULTS")
	if path == "" {
		return
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(file, strings.Join(lines, "\n"))
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		fmt.Fprintln(out, "saving the results:", err)
	}
}
