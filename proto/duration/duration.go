// Package duration reads and writes durations as people type them: `90s`,
// `1h30m`, `500ms`. Files, flags, JSON and sentences all use this form. Its
// functions have no side effects.
package duration

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"roster/proto/english"
)

// units are the accepted units, longest first. Days are not accepted, because a
// day does not always have 24 hours.
var units = []struct {
	name string
	of   time.Duration
}{{"h", time.Hour}, {"m", time.Minute}, {"s", time.Second}, {"ms", time.Millisecond}}

// Max is the longest accepted duration, about eleven years. Each use has a much
// lower limit; this one only prevents overflows.
const Max = 100_000 * time.Hour

// Parse reads whole numbers with their units, longer units first. An error is
// an *Error, which says what is wrong and what to type instead.
func Parse(text string) (time.Duration, error) {
	if d, ok := parse(text); ok {
		return d, nil
	}
	fault, _ := explain(text)
	return 0, fault
}

// Meant returns the durations that the error of Parse suggests for a text.
func Meant(text string) []time.Duration {
	_, meant := explain(text)
	return meant
}

// Error says why a text is not a duration.
type Error struct {
	// Message says what is wrong, Fix what to type instead.
	Message, Fix string
}

func (e *Error) Error() string { return e.Message + ": " + e.Fix }

// form matches whole numbers without leading zeros, with each unit at most once and in order.
var form = regexp.MustCompile(`^((0|[1-9]\d*)h)?((0|[1-9]\d*)m)?((0|[1-9]\d*)s)?((0|[1-9]\d*)ms)?$`)

func parse(text string) (time.Duration, bool) {
	d, err := time.ParseDuration(text)
	return d, err == nil && d <= Max && form.MatchString(text)
}

func explain(text string) (e *Error, meant []time.Duration) {
	e = &Error{
		Message: english.Quote(text) + " is not a duration",
		Fix:     "write whole numbers with the units h, m, s and ms, longer ones first, as 90s or 1h30m",
	}
	bare := strings.ToLower(strings.ReplaceAll(text, " ", ""))
	if d, ok := parse(bare); ok {
		e.Fix = "write " + bare
		return e, []time.Duration{d}
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 && n <= int64(Max/time.Minute) {
		e.Message = "a duration needs a unit: " + text
		e.Fix = fmt.Sprintf("write %ds for seconds, or %dm for minutes", n, n)
		return e, []time.Duration{time.Duration(n) * time.Second, time.Duration(n) * time.Minute}
	}
	if strings.HasPrefix(text, "-") {
		e.Fix = "a duration is never negative"
		return e, nil
	}
	if days, found := strings.CutSuffix(bare, "d"); found {
		if n, err := strconv.ParseInt(days, 10, 16); err == nil && n > 0 {
			e.Fix = fmt.Sprintf("write %dh: days are not read", n*24)
			return e, []time.Duration{time.Duration(n) * 24 * time.Hour}
		}
	}
	for _, u := range units {
		digits, found := strings.CutSuffix(bare, u.name)
		if f, err := strconv.ParseFloat(digits, 64); found && err == nil && f > 0 && f < 100_000 && strings.Contains(digits, ".") {
			d := time.Duration(f * float64(u.of)).Truncate(time.Millisecond)
			e.Fix = fmt.Sprintf("write %s: whole numbers only", Text(d))
			return e, []time.Duration{d}
		}
	}
	return e, nil
}

// Text returns a duration without units that are zero: `1h30m`, `1s500ms`,
// `0s`. Parse accepts the result, except for negative durations and those with
// a part below a millisecond. The latter look as time.Duration prints them.
func Text(d time.Duration) string {
	if d == 0 {
		return "0s"
	}
	if d%time.Millisecond != 0 || d == math.MinInt64 {
		return d.String()
	}
	if d < 0 {
		return "-" + Text(-d)
	}
	var b strings.Builder
	for _, u := range units {
		if n := d / u.of; n > 0 {
			fmt.Fprintf(&b, "%d%s", n, u.name)
			d -= n * u.of
		}
	}
	return b.String()
}

// Seconds is Text, rounded to seconds. Durations below a second become `1s`.
func Seconds(d time.Duration) string { return Text(max(d.Round(time.Second), time.Second)) }
