package topology

import (
	"errors"
	"slices"

	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// misfitError says that the nodes have the wrong services or regions for a model. Unlike a mere
// lack of nodes, that needs advice: more nodes of the same kind may not help.
type misfitError struct {
	cause error
	fix   string
}

func (e misfitError) Error() string { return e.cause.Error() + "\n  fix: " + e.fix }

func (e misfitError) Unwrap() error { return e.cause }

// withOtherModels adds the models that have a preset for the nodes to the fix of a misfitError.
// It returns other errors unchanged.
func (o PresetOptions) withOtherModels(err error, nodes []*v1.Node) error {
	var misfit misfitError
	if !errors.As(err, &misfit) {
		return err
	}
	var others []string
	for _, b := range modelTemplates {
		if _, err := o.poolsOf(b, nodes); err == nil {
			others = append(others, b.model)
		}
	}
	if len(others) == 0 {
		misfit.fix += "; or write your own pools"
	} else {
		misfit.fix = "choose the model " + english.Or(others) + "; or " + misfit.fix
	}
	return misfit
}

// anyNodeFits reports whether each node can run each pool. Then only the number of nodes matters.
func anyNodeFits(pools []poolTemplate, nodes []*v1.Node) bool {
	for _, p := range pools {
		if slices.ContainsFunc(nodes, func(n *v1.Node) bool { return !canRun(n, p.services) }) {
			return false
		}
	}
	return true
}

// missingNodes describes the nodes to add, so that each pool gets one.
func missingNodes(where string, pools []poolTemplate, nodes []*v1.Node) (missing []string) {
	m := matchingOf(pools, nodes)
	for i, p := range pools {
		if m.Grow(i, 1) != nil {
			missing = append(missing, "a node"+where+" that runs "+english.And(p.services))
		}
	}
	return missing
}
