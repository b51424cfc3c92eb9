package manual

import "testing"

func TestShownOutputMayDifferOnlyInNumbersSpacesOmissionsAndLineBreaks(t *testing.T) {
	const printed = "OK (after 4m55s)\n\nNODE    STATE\nmail-1  up\n"
	for shown, want := range map[string]bool{
		printed:                     true,
		"OK (after 0.3s)\n":         true,
		"OK (…)\n…\nmail-2    up\n": true,
		"mail-1\n  up\n":            true,
		"up\nmail-1\n":              false,
		"mail-1  down\n":            false,
		"mail-1  up\nNODE  STATE\n": false,
		"mail-1  up\nmail-2  up\n":  false,
	} {
		if err := CompareOutput(shown, printed); (err == nil) != want {
			t.Errorf("%q: got %v, want a match: %t", shown, err, want)
		}
	}
}
