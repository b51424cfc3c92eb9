package manual

import "testing"

// Example is a block of commands, and the output that the page shows directly after it.
type Example struct{ Commands, Shown string }

// Examples returns the examples of a page, in their order.
func (p Page) Examples() (all []Example) {
	for i, b := range p.Blocks {
		if i > 0 && b.Language == "text" && p.Blocks[i-1].Language == "sh" {
			all = append(all, Example{Commands: p.Blocks[i-1].Text, Shown: b.Text})
		}
	}
	return all
}

// Check fails the test unless the command has printed what the example shows.
func (e Example) Check(t testing.TB, printed string) {
	t.Helper()
	if err := CompareOutput(e.Shown, printed); err != nil {
		t.Errorf("%s%v", e.Commands, err)
	}
}
