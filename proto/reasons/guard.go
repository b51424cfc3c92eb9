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
	SafeModeEntered:   `Roster entered safe mode: it now only starts spares and restores floors`,
	SafeModeRepairs:   `safe mode has lasted longer than safe_mode_max, so Roster now also gives the slots of failed nodes away`,
	SafeModeRestricts: `safe mode is strict again: Roster only starts spares and restores floors`,
	SafeModeExited:    `Roster left safe mode`,
	SafeModePrevented: `Roster does not enter safe mode until {{.until}}`,
}
