package loadfile

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

const head = "time,service,metric,value\n"

const exported = head + "2026-01-13T08:00:00Z,imap,sessions,9100.5\n2026-01-13T14:30:00Z,imap,sessions,12\n"

func utf16(text string, order unicode.Endianness, mark unicode.BOMPolicy) string {
	encoded, _ := unicode.UTF16(order, mark).NewEncoder().String(text)
	return encoded
}

func withTimes(first, second string) string {
	return "time;service;metric;value\n" + first + ";imap;sessions;9100.5\n" + second + ";imap;sessions;12\n"
}

func withValue(value string) string {
	return "time;service;metric;value\n2026-01-13 08:00;imap;sessions;" + value + "\n2026-01-13 14:30;imap;sessions;12\n"
}

func read(source string) (*Load, error) { return Parse([]byte(source), func() error { return nil }) }

// withLegend returns a file as Grafana saves it.
func withLegend(legend string) string {
	return "\ufeff\"Time\",\"" + strings.ReplaceAll(legend, `"`, `""`) + "\"\r\n2026-01-13 08:00:00,9100.5\r\n2026-01-13 14:30:00,12\r\n"
}

const (
	matrix = `[{"metric":{"metric":"sessions","service":"imap"},"values":[[1768291200,"9100.5"],[1768291260.5,"NaN"],[1768314600,"12"]]}]`
	answer = `{"status":"success","data":{"resultType":"matrix","result":` + matrix + `}}`
)

var saved = []string{
	`[{"values":[[1768291200,9100.5],[1768314600,12]],"metric":{"__name__":"imap_sessions"}}]`,
	"Time,Note,imap sessions\n2026-01-13 08:00,a wave,9100.5\n2026-01-13 14:30,,12\n",
	answer, matrix, answer + "\n" + answer, utf16(answer, unicode.LittleEndian, unicode.UseBOM),
	withLegend("imap sessions"), withLegend("IMAP: Sessions"), withLegend("sessions - imap"), withLegend("imap_sessions"), withLegend("mail-1 imap/sessions"),
	withLegend(`{metric="sessions", service="imap"}`), withLegend(`dovecot_sessions{service="imap"}`),
	"sep=;\r\nTime;imap sessions;jmap cpu\r\n1768291200000;9100.5;\r\n1768291260000;NaN;undefined\r\n1768314600000;12;null",
	"Time,host,imap sessions\n2026-01-13 08:00:00,a,9000\n2026-01-13 08:00:04,b,100.5\n2026-01-13 14:30:00,b,5\n2026-01-13 14:30:02,a,7\n",
	// Two members have led, and both have the last total.
	`Time;roster_service_load{instance="m1",metric="sessions",service="imap"};roster_service_load{instance="m2",metric="sessions",service="imap"}` +
		"\n1768291200000;9100.5;\n1768314600000;12;12",
	"Time,Metric,Value\n2026-01-13 14:30,\"{metric=\"\"sessions\"\", service=\"\"imap\"\"}\",12\n2026-01-13 08:00,imap sessions,9100.5\n",
	"Series;Time;Value\nimap sessions;2026-01-13T08:00:00Z;9100.5\nimap sessions;2026-01-13T14:30:00Z;12\n",
	"Time,UTC\n" + exported + "2026-01-13T09:00:00Z,imap,sessions,\n",
	exported,
	"\ufeff" + strings.ReplaceAll(exported, "\n", "\r\n"),
	strings.ReplaceAll(exported, "\n", "\r"),
	utf16(strings.ReplaceAll(exported, ",", "\t"), unicode.LittleEndian, unicode.UseBOM),
	utf16(exported, unicode.BigEndian, unicode.UseBOM),
	"Last für \"Januar, 2026;;;\n;;;\nsep=;\n Time ;SERVICE;Metric;Value;\n\n13.01.2026 08:00;IMAP;Sessions;9.100,5;\n;;;;\n13.1.26 14:30:00;imap;sessions;12,0;\n",
	",Value,Note,Metric,Service,Time\n,\"9,100.5\",\"two\nlines\",sessions,imap,1/13/2026 8:00 AM\n,12,,sessions,imap,1/13/2026 2:30\u202fPM",
	head + "2026-01-13 14:30, imap, sessions, 12\n" + head + "2026-01-13 08:00, imap, sessions, \"9100,5\"\n",
	strings.ReplaceAll(exported, ",", "|"),
	withTimes("13/01/2026 08:00", "13/01/2026 14:30"),
	withTimes("01/13/26 08:00", "01-13-2026 14:30"),
	withTimes("2026/01/13 8:00:00", "2026.01.13 14:30:00.000"),
	withTimes("2026-01-13T09:00:00+01:00", "2026-01-13 09:30:00 -0500"),
	withTimes("13-Jan-2026 08:00", "13-JAN-26 14:30"),
	withTimes("Jan 13, 2026 8:00 am", "Tuesday, January 13, 2026 at 2:30 p.m."),
	withTimes("13 January 2026, 08:00 UTC", "13. 1. 2026 14.30"),
	withTimes("46035,3333333333", "46035.6041666667"),
	withTimes("1768291200", "1768314600000"),
	withValue("9 100,5"), withValue("9\u00a0100,50"), withValue("9'100.5"), withValue("9,1005E+03"), withValue("9100,500"),
}

func TestAFileIsReadAsPeopleSaveIt(t *testing.T) {
	at := time.Date(2026, 1, 13, 8, 0, 0, 0, time.UTC)
	want := []Sample{{at.UnixMilli(), 9100.5}, {at.Add(390 * time.Minute).UnixMilli(), 12}}
	for _, source := range saved {
		load, err := read(source)
		if err != nil || len(load.Series) != 1 || load.Series[0].Name != (Name{"imap", "sessions"}) || !slices.Equal(load.Series[0].Samples, want) {
			t.Errorf("%q: %v, %v", source, load, err)
		}
	}
}

func TestTheOrderOfDayAndMonthFollowsFromAllRows(t *testing.T) {
	for _, c := range []struct {
		first, second string
		span          time.Duration
	}{
		{"01/12/2026 08:00", "01/13/2026 08:00", 24 * time.Hour},
		{"12/01/2026 08:00", "13/01/2026 08:00", 24 * time.Hour},
		{"03/04/2026 08:00", "03/04/2026 11:00", 3 * time.Hour},
		{"1/5/2026 23:59", "1/6/2026", time.Minute},
		{"5/1/2026 23:59", "6/1/2026", time.Minute},
		{"1/5/2026 11:59 PM", "1/6/2026 12:00 AM", time.Minute},
	} {
		load, err := read(withTimes(c.first, c.second))
		if err != nil || load.End.Sub(load.Start) != c.span {
			t.Errorf("%s to %s: %v, %v", c.first, c.second, load, err)
		}
	}
}

func TestAFaultHasItsLine(t *testing.T) {
	for _, c := range []struct {
		source    string
		line      int
		ambiguous bool
	}{
		{withTimes("01/02/2026 08:00", "02/02/2026 08:00"), 3, true},
		{withTimes("13/01/2026 08:00", "01/14/2026 08:00"), 3, true},
		{withValue("9,100"), 2, true},
		{withValue("9.100"), 2, true},
		{strings.Replace(exported, "9100.5", `"9,100"`, 1), 2, true},
		{withValue("9100,5") + "2026-01-13 15:00;imap;sessions;0.5\n", 4, true},
		{exported + "\n2026-01-13T08:00:00Z,imap,sessions,1\n", 5, true},
		{"time,service,metric,value,Value\n", 1, true},
		{strings.Replace(exported, "9100.5", "9100,5", 1), 2, false},
		{withValue("-1"), 2, false}, {withValue("+Inf"), 2, false}, {withValue("1e99"), 2, false}, {withValue("9.10 K"), 2, false},
		{withValue("."), 2, false}, {withValue(`"12`), 2, false},
		{withTimes("2026-02-30 08:00", "2026-03-01 08:00"), 2, false},
		{withTimes("2026-01-13 08:00", "2026-01-13 25:00"), 3, false},
		{withTimes("26-01-13 08:00", "26-01-14 08:00"), 2, false},
		{withTimes("08:00", "09:00"), 2, false},
		{withTimes("2026-01-13 08:00", "2062-01-13 08:00"), 3, false},
		{head + "2026-01-13 08:00,imap,sessions,1\n", 2, false},
		{"title\ntime,service,value\n", 2, false},
		{withLegend("imap") + "2026-01-13 15:00:00", 4, false},
		{"time,imap,imap\n2026-01-13 08:00,1,2\n", 2, true},
		{"time,imap sessions total,imap sessions a\n2026-01-13 08:00,1,2\n", 2, true},
		{answer[:len(answer)-3], 0, false},
		{strings.Replace(answer, "service", "job", 1), 0, false},
		{strings.Replace(answer, "values", "value", 1), 0, false},
		{answer + `{"status":"error","errorType":"bad_data","error":"too many points"}`, 0, false},
		{`{"status":"success","data":{"resultType":"matrix","result":[]}}`, 0, false},
		{head + strings.Repeat(",", 2*maxLine), 0, false},
		{"# a week\n" + answer, 2, false},
		{utf16(exported, unicode.BigEndian, unicode.IgnoreBOM), 1, false}, {"\nLast f\xfcr Januar\n" + exported, 2, false},
		{head, 0, false}, {"", 1, false}, {"PK\x03\x04", 0, false},
		{strings.Repeat("\n", MaxBytes+1), 0, false},
	} {
		_, err := read(c.source)
		if e, ok := errors.AsType[*Error](err); !ok || e.Line != c.line || e.Ambiguous != c.ambiguous || e.Fix == "" {
			t.Errorf("%.200q: %#v", c.source, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, source := range saved {
		f.Add([]byte(source))
	}
	f.Fuzz(func(t *testing.T, source []byte) {
		load, err := read(string(source))
		if _, ok := errors.AsType[*Error](err); err != nil {
			if !ok {
				t.Fatalf("an error without a place: %v", err)
			}
			return
		}
		for _, s := range load.Series {
			load.Gaps(s)
			for i, sample := range s.Samples {
				if sample.Value < 0 || math.IsNaN(sample.Value) || i > 0 && sample.Milli <= s.Samples[i-1].Milli {
					t.Fatalf("sample %d: %v", i, sample)
				}
			}
		}
	})
}

func TestADateThatFitsBothOrdersIsNamed(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"3/4/2026 08:00", "3/4/2026 11:00", "2026-04-03"},
		{"03-04-2026 00:10 +02:00", "03-04-2026 11:00 +02:00", "2026-04-03"},
		{"3/4/26 8:00 AM", "3/4/26 1:00 PM", "2026-04-03"},
		{"1/5/2026 23:59", "1/6/2026", "2026-01-05"},
		{"4/4/2026 23:59", "5/4/2026", "2026-04-05"},
		{"4/4/2026 08:00", "4/4/2026 11:00", ""},
		{"12/4/2026 08:00", "13/4/2026 08:00", ""},
		{"3.4.2026 08:00", "3.4.2026 11:00", ""},
		{"2026-04-03 08:00", "2026-04-03 11:00", ""},
	} {
		load, err := read(withTimes(c.first, c.second))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if load.DateGuess != nil {
			got = load.DateGuess.Date.Format(time.DateOnly)
		}
		if got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
