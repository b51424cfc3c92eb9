package strictyaml

// Ids of the syntax rules. Messages and docs/reference/topology.md use them.
const (
	RuleSize        = "T001"
	RuleCharacters  = "T002"
	RuleSyntax      = "T003"
	RuleEmpty       = "T004"
	RuleOneDocument = "T005"
	RuleAlias       = "T006"
	RuleTag         = "T007"
	RuleDepth       = "T008"
	RuleParts       = "T009"

	RuleUnknownKey = "T101"
	RuleKeyStyle   = "T102"
	RuleKeyOnce    = "T103"
	RuleKind       = "T104"
	RuleQuote      = "T105"
	RuleNumber     = "T106"
	RuleBool       = "T107"
	RuleDuration   = "T108"
	RulePercent    = "T109"
	RuleWord       = "T110"
	RuleOneOf      = "T305"
)
