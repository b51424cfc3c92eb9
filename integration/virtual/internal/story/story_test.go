package story

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestASeedRepeatsItsStoryAndAFileKeepsIt(t *testing.T) {
	for name, draw := range map[string]func(uint64) Story{"short": Draw, "long": DrawLong} {
		t.Run(name, func(t *testing.T) { repeatsAndKeeps(t, draw) })
	}
}

func repeatsAndKeeps(t *testing.T, draw func(uint64) Story) {
	for seed := range uint64(500) {
		file := draw(seed).Format()
		if again := draw(seed).Format(); !bytes.Equal(file, again) {
			t.Fatalf("seed %d gives\n%s\nand\n%s", seed, file, again)
		}
		read, err := Parse("drawn", file)
		if err != nil || !bytes.Equal(read.Format(), file) {
			t.Fatalf("seed %d: %v\nwritten:\n%s\nread:\n%s", seed, err, file, read.Format())
		}
	}
}

func TestEachPairIsTheAimOfSomeSeed(t *testing.T) {
	aimed := map[Pair]bool{}
	for seed := range uint64(20 * len(pairs)) {
		aimed[Aim(seed)] = true
	}
	if len(aimed) != len(pairs) {
		t.Errorf("%d of %d pairs", len(aimed), len(pairs))
	}
}

const small = `cluster imap
host mail-1
host mail-2
1s drain mail-1 for=5s # a note
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}]}
`

func TestAMistakeInAFileIsRefusedWithItsLine(t *testing.T) {
	for _, line := range []string{
		"soon drain mail-1", "1s", "1s drian mail-1", "1s drain", "1s drain mail-9", "1s drain mail-1 for=long", "1s drain mail-1 fro=5s",
		"1s crash mail-1", "1s crash mail-1 service=pop3", "1s remove mail-1 how=gently", "1s apply t2", "1s abort mail-1", "host mail-3 late=no",
		"host mail-1", "cluster smtp", "1s drain mail-1 how=fast", "1s maintain mail-1 takes=5s",
		"expect never", "expect luck", "expect never host mail-9", "expect never event node.dwon", "expect fence mail-1 imap", "expect status ok from=9s until=5s",
	} {
		_, err := Parse("f", []byte(strings.Replace(small, "1s drain mail-1 for=5s # a note", line, 1)))
		if !errors.Is(err, ErrSyntax) || !strings.Contains(err.Error(), "f:4:") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestATopologyThatDoesNotFitTheHostsIsRefused(t *testing.T) {
	for old, wrong := range map[string]string{"cluster imap": "cluster jmap", "host mail-2": "host mail-2 store=b", "all: true": "all: 3"} {
		if _, err := Parse("f", []byte(strings.Replace(small, old, wrong, 1))); !errors.Is(err, ErrSyntax) {
			t.Errorf("%s: %v", wrong, err)
		}
	}
}

func TestAFileFromWindowsIsTheSameStory(t *testing.T) {
	want, _ := Parse("f", []byte(small))
	got, err := Parse("f", []byte("\ufeff"+strings.ReplaceAll(small, "\n", "\r\n")))
	if err != nil || len(got.Steps) != 1 || !bytes.Equal(got.Format(), want.Format()) {
		t.Errorf("%v\n%s", err, got.Format())
	}
}

func TestShrinkingKeepsOnlyWhatTheFailureNeeds(t *testing.T) {
	for seed := range uint64(100) {
		long := Draw(seed)
		first, last := long.Steps[0], long.Steps[len(long.Steps)-1]
		has := func(s Story, want Step) bool {
			return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.At == want.At && step.Verb == want.Verb })
		}
		short := Shrink(long, first.At, func(s Story) bool { return has(s, first) && has(s, last) })
		if _, err := Parse("short", short.Format()); err != nil || len(short.Steps) != 2 || len(short.Steps[0].Targets) > 1 || !has(short, first) || !has(short, last) {
			t.Fatalf("seed %d: %v\n%s", seed, err, short.Format())
		}
	}
}
