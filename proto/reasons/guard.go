package reasons

// Events about freezes and safe mode.
const (
	FreezeEnded       = "FREEZE_ENDED"
	FreezeEndedEarly  = "FREEZE_ENDED_EARLY"
	FreezeExpired     = "FREEZE_EXPIRED"
	SafeModeEntered   = "SAFE_MODE_ENTERED"
	SafeModeRepairs   = "SAFE_MODE_REPAIRS"
	SafeModeRestricts = "SAFE_MODE_RESTRICTS"
	SafeModeExited    = "SAFE_MODE_EXITED"
	SafeModePrevented = "SAFE_MODE_PREVENTED"
)

var guardTexts = map[string]string{
	FreezeEnded:       `{{.scope}} is no longer frozen`,
	FreezeEndedEarly:  `an operator ended the freeze early; it would have lasted until {{.until}}`,
	FreezeExpired:     `the freeze has expired`,
	SafeModeEntered:   `Roster entered safe mode: it now repairs only services that are below their floor`,
	SafeModeRepairs:   `safe mode has lasted longer than safe_mode_max, so Roster now also repairs one node of each pool at a time`,
	SafeModeRestricts: `safe mode is strict again: Roster repairs only services that are below their floor`,
	SafeModeExited:    `Roster left safe mode`,
	SafeModePrevented: `Roster does not enter safe mode until {{.until}}`,
}
