package view

import (
	"strings"

	"roster/cmd/internal/word"
)

// namesByText groups names by a text about them. texts keeps the order in which they came.
type namesByText struct {
	texts []string
	names map[string][]string
}

func (g *namesByText) add(text, name string) {
	if g.names == nil {
		g.names = map[string][]string{}
	}
	if g.names[text] == nil {
		g.texts = append(g.texts, text)
	}
	g.names[text] = append(g.names[text], name)
}

// line returns the groups as `imap, jmap; stand-in: pop3, lmtp`. The names without a text come first.
func (g *namesByText) line() string {
	var parts []string
	if plain := g.names[""]; len(plain) > 0 {
		parts = append(parts, word.List(plain))
	}
	for _, text := range g.texts {
		if text != "" {
			parts = append(parts, text+": "+word.List(g.names[text]))
		}
	}
	return word.Or(strings.Join(parts, "; "))
}

// writeItems writes each text as a list item, after its names.
func (g *namesByText) writeItems(out *strings.Builder, look Look, indent string) {
	for _, text := range g.texts {
		look.forText().text(out, indent+"• ", word.List(g.names[text])+": "+text)
	}
}

// shorten replaces the names of each group that has all of them.
func (g *namesByText) shorten(total int, instead string) {
	for text, names := range g.names {
		if len(names) == total && total > 1 {
			g.names[text] = []string{instead}
		}
	}
}
