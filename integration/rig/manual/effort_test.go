package manual

import "testing"

func TestEffortCountsWhatAReaderTypesOnEachHost(t *testing.T) {
	for name, c := range map[string]struct {
		block GuideBlock
		once  Effort
	}{
		"two lines":        {GuideBlock{Text: "apt install x\n\nroster status # a; b\n# c\n"}, Effort{Commands: 2}},
		"a continued line": {GuideBlock{Text: "roster init \\\n  --start\n"}, Effort{Commands: 1}},
		"a pipeline":       {GuideBlock{Text: "roster status |\n  jq '.a;\n.b'\n"}, Effort{Commands: 1}},
		"joined commands":  {GuideBlock{Text: "cd x && make; echo \"a; b\"\n"}, Effort{Commands: 3}},
		"a loop":           {GuideBlock{Text: "for n in 1 2; do\n  echo $n\ndone\n"}, Effort{Commands: 2}},
		"a here-document":  {GuideBlock{Text: "cat >f <<'END'\na\n\nb; c\nEND\nls <<<word\nls\n"}, Effort{Commands: 3, Lines: 2}},
		"a file":           {GuideBlock{File: "f", Text: "a: 1\n\nb: 2\n"}, Effort{Lines: 2}},
		"a shown file":     {GuideBlock{File: "f", Shown: true, Text: "a: 1\n"}, Effort{}},
	} {
		var got Effort
		got.Add(c.block, 3)
		if want := (Effort{3 * c.once.Commands, 3 * c.once.Lines}); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
