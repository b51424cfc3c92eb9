package textfile

import (
	"errors"
	"testing"
)

func TestUTF8AndMarkedUTF16AreRead(t *testing.T) {
	for file, want := range map[string]string{
		"":                         "",
		"a":                        "a",
		"für\r\n":                  "für\r\n",
		"\ufefffür":                "für",
		"\ufffd":                   "\ufffd",
		"\xff\xfef\x00\xfc\x00":    "fü",
		"\xfe\xff\x00f\x00\xfc":    "fü",
		"\xff\xfe\x3d\xd8\x00\xde": "😀",
	} {
		if got, err := Decode([]byte(file)); string(got) != want || err != nil {
			t.Errorf("%q gives %q, %v", file, got, err)
		}
	}
}

func TestAnotherEncodingIsRefusedWithItsPlace(t *testing.T) {
	for name, c := range map[string]struct {
		file         string
		line, column int
	}{
		"Windows-1252":              {file: "a\r\nf\xfcr", line: 2, column: 2},
		"Windows-1252 after a mark": {file: "\ufeffü\xfc", line: 1, column: 2},
		"UTF-16LE without a mark":   {file: "a\x00b\x00", line: 1, column: 2},
		"UTF-16BE without a mark":   {file: "\x00a\x00b", line: 1, column: 1},
		"UTF-32":                    {file: "\xff\xfe\x00\x00a\x00\x00\x00", line: 1, column: 1},
	} {
		_, err := Decode([]byte(c.file))
		if e, is := errors.AsType[*Error](err); !is || e.Line != c.line || e.Column != c.column {
			t.Errorf("%s: %v", name, err)
		}
	}
}
