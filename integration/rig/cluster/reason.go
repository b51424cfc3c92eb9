package cluster

import (
	"encoding/json"
	"slices"
	"strings"
)

// Reason has the parts of a reason that tests compare: its code and arguments. Tests
// never compare its text.
type Reason struct {
	Code    string            `json:"code"`
	Args    map[string]string `json:"args"`
	Details Reasons           `json:"details"`
	Text    string            `json:"text"`
}

// Reasons is a list of reasons.
type Reasons []Reason

// Is reports whether a reason has this code and all these values, in its arguments or
// its details. It also returns true if one of its details is such a reason.
func (r Reason) Is(code string, values ...string) bool {
	return r.Code == code && !slices.ContainsFunc(values, func(value string) bool { return !r.has(value) }) || r.Details.Include(code, values...)
}

func (r Reason) has(value string) bool {
	for _, arg := range r.Args {
		if arg == value || slices.Contains(strings.Split(arg, ","), value) {
			return true
		}
	}
	return slices.ContainsFunc(r.Details, func(detail Reason) bool { return detail.has(value) })
}

// Include reports whether one of the reasons has this code and all these values.
func (rs Reasons) Include(code string, values ...string) bool {
	return slices.ContainsFunc(rs, func(r Reason) bool { return r.Is(code, values...) })
}

// String returns the texts of the reasons for failure messages.
func (rs Reasons) String() string {
	var texts []string
	for _, r := range rs {
		texts = append(texts, r.Text)
	}
	return strings.Join(texts, " / ")
}

// Text is the English text of a reason. In JSON, a reason has it in addition to its
// code and arguments.
type Text string

// UnmarshalJSON reads a reason. null becomes the empty text.
func (t *Text) UnmarshalJSON(data []byte) error {
	var reason struct {
		Text string `json:"text"`
	}
	err := json.Unmarshal(data, &reason)
	*t = Text(reason.Text)
	return err
}

// Texts has the English texts of several reasons.
type Texts []string

// UnmarshalJSON reads a list of reasons.
func (t *Texts) UnmarshalJSON(data []byte) error {
	var reasons []Text
	err := json.Unmarshal(data, &reasons)
	*t = nil
	for _, reason := range reasons {
		*t = append(*t, string(reason))
	}
	return err
}
