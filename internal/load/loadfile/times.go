package loadfile

import (
	"cmp"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const timeFix = "write times as 2026-01-05 08:00 or 2026-01-05T08:00:00Z"

var (
	// spelled has a date, and perhaps a time of day, a half of the day and a zone.
	spelled = regexp.MustCompile(`^(.+?)(?:(?:,? +|t| at )([0-9]{1,2})[:.]([0-9]{2})(?:[:.]([0-9]{2})([.,][0-9]+)?)? *(?:([ap])\.?m\.?)? *(z|utc|gmt|(?:utc|gmt)?[-+][0-9]{2}(?::?[0-9]{2})?)?(?: utc)?)?$`)
	weekday = regexp.MustCompile(`^(mon|tue|wed|thu|fri|sat|sun)[a-z]*,? +`)
	numeric = regexp.MustCompile(`^[0-9]+([.,][0-9]+)?$`)
	// shortYear has the dates that may begin with a year of two digits.
	shortYear = regexp.MustCompile(`^[0-9]{2}-[0-9]{2}-[0-9]{2}$`)
)

// reading is one way to read the dates of a file, as layouts of package time with spaces for all marks.
type reading []string

// plain has the dates that cannot be misread.
var (
	plain    = reading{"2006 1 2", "2 Jan 2006", "2 January 2006", "Jan 2 2006", "January 2 2006", "2 Jan 06", "20060102"}
	dayFirst = reading{"2 1 2006", "2 1 06"}
	readings = []reading{dayFirst, {"1 2 2006", "1 2 06"}}
	marks    = strings.NewReplacer("-", " ", "/", " ", ".", " ", ",", " ")
)

func (r reading) date(text string) (time.Time, bool) {
	text = strings.Join(strings.Fields(marks.Replace(text)), " ")
	for _, layout := range r {
		if day, err := time.Parse(layout, text); err == nil && day.Year() >= 1970 {
			return day, true
		}
	}
	return time.Time{}, false
}

// datesOf returns a date with the day first and with the month first. Each is zero if it does not exist.
func datesOf(text string) (days [2]time.Time) {
	day, ok := plain.date(text)
	if !ok && strings.Contains(text, ".") { // nobody writes the month first with points
		day, ok = dayFirst.date(text)
	}
	if ok || strings.Contains(text, ".") || shortYear.MatchString(text) {
		return [2]time.Time{day, day}
	}
	for n, r := range readings {
		days[n], _ = r.date(text)
	}
	return days
}

// counted reads a time that is one number: days as spreadsheets count them, or Unix time.
func counted(text string) (time.Time, bool) {
	value, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	const unixDay = 25569 // 1970-01-01 in a spreadsheet
	switch {
	case err != nil:
	case value > 36526 && value < 73050: // 2000 to 2099
		return time.Unix(int64(math.Round((value-unixDay)*24*60*60)), 0).UTC(), true
	case value > 9e8 && value < 4.1e9:
		return time.UnixMilli(int64(math.Round(value * 1000))).UTC(), true
	case value > 9e11 && value < 4.1e12:
		return time.UnixMilli(int64(value)).UTC(), true
	}
	return time.Time{}, false
}

// sinceMidnight returns how long after midnight in UTC the time in a match of spelled is.
func sinceMidnight(match []string) (time.Duration, bool) {
	number := func(text string) time.Duration {
		n, _ := strconv.Atoi(text) // a part that is left out is 0
		return time.Duration(n)
	}
	hour, minute, second := number(match[2]), number(match[3]), number(match[4])
	if hour > 24 || minute > 59 || second > 60 || hour == 24 && minute+second > 0 || match[6] != "" && (hour < 1 || hour > 12) {
		return 0, false
	}
	switch match[6] {
	case "a":
		hour %= 12
	case "p":
		hour = hour%12 + 12
	}
	fraction, _ := strconv.ParseFloat("0"+strings.Replace(match[5], ",", ".", 1), 64) // it matched digits
	since := hour*time.Hour + minute*time.Minute + second*time.Second + time.Duration(fraction*1000)*time.Millisecond
	if zone := strings.ReplaceAll(strings.TrimLeft(match[7], "zutcgm"), ":", "") + "00"; len(zone) > 2 {
		offset := number(zone[1:3])*time.Hour + number(zone[3:5])*time.Minute
		if zone[0] == '-' {
			offset = -offset
		}
		since -= offset
	}
	return since, true
}

// partsOf returns the match of spelled in a cell, or nil.
func partsOf(text string) []string {
	text = strings.Join(strings.Fields(strings.ToLower(text)), " ")
	return spelled.FindStringSubmatch(weekday.ReplaceAllString(text, ""))
}

// timesOf returns the time of a cell with the day first and with the month first.
func timesOf(text string, known map[string][2]time.Time) (times [2]time.Time) {
	if numeric.MatchString(text) {
		if at, ok := counted(text); ok {
			return [2]time.Time{at, at}
		}
	}
	match := partsOf(text)
	if match == nil {
		return times
	}
	days, there := known[match[1]]
	if !there {
		days = datesOf(match[1])
		known[match[1]] = days
	}
	since, ok := sinceMidnight(match)
	for n, day := range days {
		if ok && !day.IsZero() {
			times[n] = day.Add(since)
		}
	}
	return times
}

// timeColumn finds the one order of day and month that fits all times of a file. Each pair has a value
// for the day first, and one for the month first.
type timeColumn struct {
	days        map[string][2]time.Time
	lastText    string
	first, last [2]time.Time
	// unfit is the first cell that an order does not fit.
	unfit [2]cell
	// twofold is the first cell whose distance from the first row depends on the order.
	twofold cell
	// differs is the first cell whose date depends on the order.
	differs cell
	// minutes has each minute with a row.
	minutes [2]map[int64]bool
}

func newTimeColumn() *timeColumn {
	return &timeColumn{days: map[string][2]time.Time{}, minutes: [2]map[int64]bool{{}, {}}}
}

func (t *timeColumn) read(text string) [2]time.Time {
	if text != t.lastText {
		t.lastText, t.last = text, timesOf(text, t.days)
	}
	return t.last
}

func (t *timeColumn) see(c cell) error {
	if c.text != "" && c.text == t.lastText {
		return nil
	}
	both := t.read(c.text)
	if both[0].IsZero() && both[1].IsZero() {
		return fault(c.line, timeFix, "%s is not a date with a time", quote(c.text))
	}
	t.first = cmp.Or(t.first, both)
	for n, at := range both {
		t.minutes[n][at.Unix()/60] = true
		if at.IsZero() {
			t.unfit[n] = cmp.Or(t.unfit[n], c)
		}
	}
	if !both[0].Equal(both[1]) {
		t.differs = cmp.Or(t.differs, c)
	}
	if both[0].Sub(t.first[0]) != both[1].Sub(t.first[1]) {
		t.twofold = cmp.Or(t.twofold, c)
	}
	return nil
}

// order returns 0 if the cells that it has seen have the day first, and 1 for the month.
func (t *timeColumn) order() (int, error) {
	switch month, day := t.unfit[0], t.unfit[1]; {
	case month.text != "" && day.text != "":
		return 0, ambiguous(max(month.line, day.line), timeFix, "%s has the month first, but %s has the day first", quote(month.text), quote(day.text))
	case month.text != "":
		return 1, nil
	case day.text != "", t.twofold.text == "", continuous(t.minutes[0]):
		return 0, nil
	case continuous(t.minutes[1]):
		return 1, nil
	}
	return 0, ambiguous(t.twofold.line, timeFix, "%s may have the day or the month first", quote(t.twofold.text))
}

// guess returns how an order reads the first date that depends on it. It returns nil if there is none,
// or if a date of the file rules out the other order.
func (t *timeColumn) guess(order int) *DateGuess {
	other := 1 - order
	if t.differs.text == "" || t.unfit[other].text != "" {
		return nil
	}
	days := datesOf(partsOf(t.differs.text)[1]) // as written, whatever the zone is
	return &DateGuess{Written: quote(t.differs.text), Line: t.differs.line, Date: days[order], Other: days[other]}
}

// continuous reports whether no row is more than an hour after the one before it. With day and
// month exchanged, such a file would jump by weeks each midnight.
func continuous(minutes map[int64]bool) bool {
	sorted := slices.Sorted(maps.Keys(minutes))
	for i := 1; i < len(sorted); i++ {
		if sorted[i]-sorted[i-1] > 60 {
			return false
		}
	}
	return true
}
