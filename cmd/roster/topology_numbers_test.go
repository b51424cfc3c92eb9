package main

import (
	"strings"
	"testing"
)

func TestOnlyANumberThatMayMeanThousandsGetsAWarning(t *testing.T) {
	for source, want := range map[string]string{
		"scale: {target: 2.500, max: 3}":              "1 2.5 2500",
		"\ufeff# a note\r\n\r\ntarget: 100.000\r\n":   "3 100 100000",
		"a: 1.250\nb: 20.000 # logins\n":              "1 1.25 1250 2 20 20000",
		"[2.5, 2.50, 2.125, 0.500, 2000.000, 2.5000]": "",
		"a: &n 2.500\nb: *n\n":                        "1 2.5 2500",
		`version: "2.500" # or 3.000`:                 "",
	} {
		var got []string
		for _, w := range numberWarnings([]byte(source)) {
			got = append(got, w.GetArgs()["line"], w.GetArgs()["decimal"], w.GetArgs()["thousands"])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: %v", source, got)
		}
	}
}
