package duration

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestADurationIsReadAndWrittenInOneForm(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0s": 0, "90s": 90 * time.Second, "1h30m": 90 * time.Minute, "1s500ms": 1500 * time.Millisecond, "100000h": Max,
	} {
		have, err := Parse(text)
		if err != nil || have != want {
			t.Errorf("%s: have %s, %v", text, have, err)
		}
		if again, err := Parse(Text(have)); err != nil || again != have {
			t.Errorf("%s is written %s: %v", text, Text(have), err)
		}
	}
}

func TestAnInvalidDurationIsRefusedWithAFix(t *testing.T) {
	for text, fix := range map[string]string{
		"":        "units",
		"10":      "10s",
		"010s":    "units",
		"1.5s":    "1s500ms",
		"1.5h":    "1h30m",
		"10 S":    "10s",
		"30m1h":   "longer ones first",
		"-5s":     "never negative",
		"2d":      "48h",
		"100001h": "units",
		"soon":    "units",
	} {
		_, err := Parse(text)
		var fault *Error
		if !errors.As(err, &fault) || !strings.Contains(fault.Fix, fix) {
			t.Errorf("%q: have %v, want a fix with %q", text, err, fix)
		}
	}
}

func TestText(t *testing.T) {
	for d, want := range map[time.Duration]string{
		10 * time.Minute: "10m", 90 * time.Minute: "1h30m", -61 * time.Minute: "-1h1m", time.Microsecond: "1µs", 25 * time.Hour: "25h",
	} {
		if have := Text(d); have != want {
			t.Errorf("have %s, want %s", have, want)
		}
	}
	for d, want := range map[time.Duration]string{0: "1s", 1400 * time.Millisecond: "1s", 61 * time.Second: "1m1s"} {
		if have := Seconds(d); have != want {
			t.Errorf("have %s, want %s", have, want)
		}
	}
}
