package story

import (
	"slices"
	"time"
)

// Shrink returns a shorter story that still fails. It drops steps, and then single targets, until
// no further one can go. at is the time of the failure, and fails plays a story.
func Shrink(s Story, at time.Duration, fails func(Story) bool) Story {
	if earlier := s.with(slices.DeleteFunc(slices.Clone(s.Steps), func(step Step) bool { return step.At > at })); len(earlier.Steps) < len(s.Steps) && fails(earlier) {
		s = earlier
	}
	for size := (len(s.Steps) + 1) / 2; size > 1; size /= 2 {
		s = dropSteps(s, size, fails)
	}
	for before := -1; before != len(s.Steps); {
		before = len(s.Steps)
		s = dropSteps(s, 1, fails)
	}
	for i := range s.Steps {
		s = dropTargets(s, i, fails)
	}
	return s
}

// dropSteps drops each run of size steps that the failure does not need, from the last to the first.
func dropSteps(s Story, size int, fails func(Story) bool) Story {
	for end := len(s.Steps); end > 0; end -= size {
		if shorter := s.with(slices.Delete(slices.Clone(s.Steps), max(0, end-size), end)); fails(shorter) {
			s = shorter
		}
	}
	return s
}

func dropTargets(s Story, i int, fails func(Story) bool) Story {
	for t := len(s.Steps[i].Targets) - 1; t >= 0 && len(s.Steps[i].Targets) > 1; t-- {
		steps := slices.Clone(s.Steps)
		steps[i].Targets = slices.Delete(slices.Clone(steps[i].Targets), t, t+1)
		if shorter := s.with(steps); fails(shorter) {
			s = shorter
		}
	}
	return s
}

// with returns the story with other steps, and without the topologies and late hosts that they do
// not name.
func (s Story) with(steps []Step) Story {
	unused := func(name string) bool {
		return !slices.ContainsFunc(steps, func(step Step) bool { return slices.Contains(step.Targets, name) })
	}
	first := s.Topologies[0].Name
	s.Steps = steps
	s.Topologies = slices.DeleteFunc(slices.Clone(s.Topologies), func(t Topology) bool { return t.Name != first && unused(t.Name) })
	s.Hosts = slices.DeleteFunc(slices.Clone(s.Hosts), func(h Host) bool { return h.Late && unused(h.ID) })
	return s
}
