package clidoc

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"github.com/spf13/cobra"
)

// ManPages returns the manual pages of a command and of those below it, by file name.
func ManPages(cmd *cobra.Command, source string) map[string]string {
	pages := map[string]string{}
	var related []string
	if cmd.HasParent() {
		related = append(related, manName(cmd.Parent())+"(1)")
	}
	for _, below := range cmd.Commands() {
		if below.IsAvailableCommand() {
			related = append(related, manName(below)+"(1)")
			maps.Copy(pages, ManPages(below, source))
		}
	}
	page := fmt.Sprintf(".TH %s 1 \"\" %q Roster\n.SH NAME\n%s \\- %s\n", strings.ToUpper(manName(cmd)), source, manName(cmd), roff.Replace(cmd.Short))
	page += manSection("SYNOPSIS", cmd.UseLine()) + manSection("DESCRIPTION", cmp.Or(cmd.Long, cmd.Short))
	page += manSection("OPTIONS", cmd.LocalFlags().FlagUsagesWrapped(72)) + manSection("EXAMPLES", cmd.Example)
	pages[manName(cmd)+".1"] = page + manSection("SEE ALSO", strings.Join(related, ", "))
	return pages
}

func manName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

// roff keeps a text from being read as requests, and its characters as people would type them.
var roff = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "\n", "\n\\&")

// manSection returns a section, or "" without a text. Indented paragraphs and lists keep their lines.
func manSection(title, text string) string {
	if text == "" {
		return ""
	}
	section := ".SH " + title + "\n"
	for paragraph := range strings.SplitSeq(strings.Trim(text, "\n"), "\n\n") {
		format := ".PP\n\\&%s\n"
		if strings.IndexAny(paragraph, " \t-") == 0 {
			format = ".PP\n.nf\n\\&%s\n.fi\n"
		}
		section += fmt.Sprintf(format, roff.Replace(paragraph))
	}
	return section
}
