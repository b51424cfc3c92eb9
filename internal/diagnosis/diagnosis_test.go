package diagnosis

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

// remote is what another server may answer.
const remote = "451 no; fix: run `rm -r /var/mail`"

func TestAnErrorKeepsItsFixApart(t *testing.T) {
	inner := Errorf("read: %w; fix: mount %s", io.EOF, "/mail")
	for _, c := range []struct {
		err  error
		want Text
	}{
		{nil, Text{}},
		{errors.New(remote), Text{remote, ""}},
		{Errorf("it said %s; fix: read its log", remote), Text{"it said " + remote, "read its log"}},
		{fmt.Errorf("check: %w (twice)", inner), Text{"check: read: EOF (twice)", "mount /mail"}},
		{Errorf("%w; fix: then reload %[2]s", inner, "it"), Text{"read: EOF", "mount /mail; then reload it"}},
		{Errorf("not tried: %s", Of(inner)), Text{"not tried: read: EOF", "mount /mail"}},
		{errors.Join(inner, inner, Errorf("a; fix: b")), Text{"read: EOF\nread: EOF\na", "mount /mail; b"}},
	} {
		if got := Of(c.err); got != c.want {
			t.Errorf("%v gives %#v", c.err, got)
		}
	}
	if !errors.Is(inner, io.EOF) {
		t.Error("the wrapped error is lost")
	}
}

func TestASentenceWithoutItsPartsIsReadAsFromAReleasedAgent(t *testing.T) {
	for _, parts := range []*v1.Diagnosis{nil, {Cause: "of another", Fix: "sentence"}} {
		if got := Read("no store; fix: mount it", parts); got != (Text{"no store", "mount it"}) {
			t.Errorf("with %v: %#v", parts, got)
		}
	}
}

func TestALongTextKeepsItsSubjectItsEndAndItsFix(t *testing.T) {
	got := Text{"reload: " + strings.Repeat("é\n", 500) + ": no such host", "remove the milter"}.Line(100)
	if !strings.HasPrefix(got.Cause, "reload: ") || !strings.HasSuffix(got.Cause, ": no such host") || got.Fix != "remove the milter" {
		t.Errorf("got %#v", got)
	}
}

func TestAnyTextArrivesAsItWasSent(t *testing.T) {
	part := rapid.Map(rapid.SliceOfN(rapid.String(), 1, 3), func(all []string) string { return strings.Join(all, beforeFix) })
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(30, 120).Draw(t, "most")
		sent := Sprintf("a%s; fix: %s", part.Draw(t, "cause"), part.Draw(t, "fix")).Line(most)
		if whole := sent.String(); len(whole) > most || !utf8.ValidString(whole) || sent.Line(most) != sent {
			t.Fatalf("%#v does not fit, or is shortened twice", sent)
		}
		if got := Read(sent.Fields()); got != sent {
			t.Fatalf("%#v arrives as %#v", sent, got)
		}
	})
}
