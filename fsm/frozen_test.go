package fsm

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"roster/integration/rig/frozen"
	"roster/integration/rig/require"
)

// These tests compare this build with the fixtures of each released schema. If one fails,
// the change is wrong, not the fixture.

const (
	stepsForARule = `
this needs a schema: members of the release apply the same log, and must get the same state. Steps:
  1. Keep the released rule, default or limit for the released schemas.
  2. Use the new one only if d.since(schemaN). Packages that Apply calls get the schema as an argument.
  3. Test both. See "Changing a rule of Apply" in docs/develop/extending.md.`
	stepsForAField = `
this needs a schema: members of the release would drop it, or have another hash. Steps:
  1. Add its name to the table in fsm/schema_additions.go, with the schema that is not released yet.
  2. If Apply sets it by itself, do that only if d.since(schemaN).
  3. See "A new stored field" and "A new command" in docs/develop/extending.md.`
)

func TestStoredMessagesChangeOnlyWithASchema(t *testing.T) {
	for i, dir := range frozen.Schemas(t, "..") {
		later := func(name protoreflect.FullName) bool { return additions[name].schema > uint32(i+1) }
		was, now := frozen.ReadList(t, filepath.Join(dir, "fields.txt")), frozen.StoredFields(later)
		for _, name := range now.Names() {
			if was[name] == "" && !later(protoreflect.FullName(name)) {
				t.Errorf("%s is not in schema %d.%s", name, i+1, stepsForAField)
			}
		}
		for _, name := range was.Names() {
			if now[name] != was[name] || later(protoreflect.FullName(name)) {
				t.Errorf("%s is %q in schema %d. Keep it as it is, and add a new field.%s", name, was[name], i+1, stepsForAField)
			}
		}
	}
	all := frozen.StoredFields(func(protoreflect.FullName) bool { return false })
	for name, needs := range additions {
		if all[string(name)] == "" || needs.schema > Schema {
			t.Errorf("the addition %s is not stored, or this build does not read its schema", name)
		}
	}
}

// notRules are the constants in the packages of Apply that do not affect what it stores or
// accepts.
var notRules = []string{
	"fsm.Schema", "fsm.chunkSize", "fsm/topology.maxCapacity", "fsm/topology.defaultCapacity", "fsm/topology.maxRegions", "fsm/topology.presetIdle",
}

// movedRules has the present name of each released constant that has moved or was renamed.
var movedRules = map[string]string{
	"fsm.schema1": "fsm/schema.First",
	"fsm.schema2": "fsm/schema.Second",
	"fsm.schema3": "fsm/schema.Third",
	"fsm.schema4": "fsm/schema.Fourth",
	"fsm.schema5": "fsm/schema.Fifth",

	"fsm.maxCertificates": "internal/node.MaxCertificates",
}

func TestLimitsAndDefaultsChangeOnlyWithASchema(t *testing.T) {
	now := frozen.Constants(t, "..")
	for name, value := range standardLimits.byName() {
		now["limits."+name] = fmt.Sprint(*value)
	}
	for i, dir := range frozen.Schemas(t, "..") {
		was := frozen.ReadList(t, filepath.Join(dir, "constants.txt"))
		for _, name := range was.Names() {
			switch is := now[cmp.Or(movedRules[name], name)]; {
			case slices.Contains(notRules, name):
			case is == "":
				t.Errorf("%s of schema %d is not found. If it has a new name, add that to movedRules. If Apply did not use it, add it to notRules.", name, i+1)
			case is != was[name]:
				t.Errorf("%s is %s, and %s in schema %d. If Apply does not use it, add it to notRules. Otherwise%s", name, is, was[name], i+1, stepsForARule)
			}
		}
	}
}

func TestApplyChangesOnlyWithASchema(t *testing.T) {
	require.Long(t)
	for i, dir := range frozen.Schemas(t, "..") {
		fields, steps, faults := frozen.ReadList(t, filepath.Join(dir, "fields.txt")), 0, 0
		same := func(log int, step frozen.Step, got frozen.Outcome) bool {
			if steps++; got == step.Outcome {
				return true
			}
			envelopes, _ := decodeEntry(step.Entry)
			t.Errorf("schema %d, log %d, entry %d: %s\nentry: %.2000v\n%s", i+1, log, step.Index, difference(step.Outcome, got), fmt.Sprint(envelopes), step.Change)
			if faults++; faults == 3 {
				t.Fatal(stepsForARule)
			}
			return false
		}
		for number, log := range frozen.ReadLogs(t, dir) {
			r := newReplayer(t, uint32(i+1), fields, log)
			m := newMachine(r.limits)
			for _, step := range log.Steps {
				if len(step.Variants) > 0 {
					before := snapshotOf(t, m)
					for _, variant := range step.Variants {
						same(number, variant, r.try(before, variant.Index, variant.Entry))
					}
				}
				if !same(number, step, r.apply(m, step.Index, step.Entry)) {
					break
				}
			}
		}
		if faults > 0 {
			t.Fatal(stepsForARule)
		}
		t.Logf("schema %d: %d entries have the outcomes of the release", i+1, steps)
	}
}

func difference(was, got frozen.Outcome) string {
	switch {
	case was.Verdict != got.Verdict:
		return fmt.Sprintf("the result is %q, and was %q in the release", got.Verdict, was.Verdict)
	case was.Defaults != got.Defaults:
		return "the topology in force has other defaults than in the release"
	case was.State != got.State:
		return "the state differs from that of the release"
	}
	return "the result has other values than in the release"
}
