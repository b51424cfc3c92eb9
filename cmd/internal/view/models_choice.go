package view

import (
	"slices"
	"strings"

	v1 "roster/proto/roster/v1"
)

// Choice says how a comparison of the models was asked for.
type Choice struct {
	// Model is the chosen model. It is empty if the operator has named none.
	Model string
	// Live is true if the nodes are those of a running cluster.
	Live bool
	// LoadFromFile is true if the load is not the cluster's present one.
	LoadFromFile bool
	// PresetFlags are the given flags that shape a preset, and ClusterFlags those that choose a
	// cluster. Both are words for a shell.
	PresetFlags, ClusterFlags []string
}

// writeCommands writes the command that writes the chosen preset, and for a running cluster also
// the one that applies it. chosen is nil if the operator has named no model.
func (c Choice) writeCommands(out *strings.Builder, look Look, r *v1.CompareModelsResponse, chosen *v1.ModelComparison) {
	say := func(text string) { look.text(out, "", text) }
	command := func(words ...[]string) { // it is never wrapped, so that people can copy it
		out.WriteString("  roster topology " + strings.Join(slices.Concat(words...), " ") + "\n")
	}
	out.WriteByte('\n')
	switch {
	case !slices.ContainsFunc(r.GetModels(), (*v1.ModelComparison).GetFits):
		say("No model fits these nodes. Write your own pools, or let `roster topology import` describe what runs.")
	case chosen == nil:
		say("Next, write the topology of the model that you choose:")
		command([]string{"preset", "MODEL"}, c.PresetFlags, c.ClusterFlags, []string{">", "MODEL.yaml"})
	case !chosen.GetFits():
		say("The model " + c.Model + " does not fit these nodes. Choose one that does:")
		command([]string{"preset", "MODEL"}, c.PresetFlags, c.ClusterFlags, []string{">", "MODEL.yaml"})
	case c.Live:
		file := c.Model + ".yaml"
		say("Next, write its topology, and apply it:")
		command([]string{"preset", c.Model}, c.PresetFlags, c.ClusterFlags, []string{">", file})
		command([]string{"apply", "-f", file}, needFlags(chosen.GetMoves()), c.ClusterFlags)
	default:
		say("Next, write its topology:")
		command([]string{"preset", c.Model}, c.PresetFlags, []string{">", c.Model + ".yaml"})
	}
}
