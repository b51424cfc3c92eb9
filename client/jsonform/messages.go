package jsonform

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/duration"
)

// messageForms has the messages that are printed as a single value.
var messageForms = map[protoreflect.FullName]form{
	"google.protobuf.Duration":  durationForm{},
	"google.protobuf.Timestamp": timeForm{},
	"roster.v1.Percent":         percentForm{},
	"roster.v1.LabelValues":     labelValuesForm{},
}

// fieldIn returns the value of one field of a message.
func fieldIn(message protoreflect.Value, name protoreflect.Name) protoreflect.Value {
	m := message.Message()
	return m.Get(m.Descriptor().Fields().ByName(name))
}

// durationForm is a duration as in a topology file: 10s, 10m, 1h30m, 1s500ms.
type durationForm struct{}

func (durationForm) print(v protoreflect.Value) (any, error) {
	d := &durationpb.Duration{Seconds: fieldIn(v, "seconds").Int(), Nanos: int32(fieldIn(v, "nanos").Int())}
	if err := d.CheckValid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnprintable, err)
	}
	t := d.AsDuration()
	if t == math.MaxInt64 || t == math.MinInt64 {
		return nil, fmt.Errorf("%w: duration of %d s is too long", ErrUnprintable, d.GetSeconds())
	}
	return duration.Text(t), nil
}

// read accepts more than a topology file does, since measured durations are printed with
// fractions, and may be negative.
func (durationForm) read(printed []byte) (any, bool) {
	text, _ := stringIn(printed)
	d, err := time.ParseDuration(text)
	if err != nil {
		return nil, false
	}
	seconds, err := protojson.Marshal(durationpb.New(d))
	return json.RawMessage(seconds), err == nil
}

func (durationForm) expected(text string) (kind, fix string) {
	if meant := duration.Meant(text); len(meant) > 0 {
		return "a duration", "write " + strconv.Quote(duration.Text(meant[0]))
	}
	return "a duration", `write numbers with the units h, m, s and ms, such as "90s" or "1h30m"`
}

func (durationForm) schema() map[string]any {
	return map[string]any{
		"type":        "string",
		"pattern":     `^-?([0-9]+(\.[0-9]+)?(h|m|s|ms|µs|ns))+$`,
		"description": "A duration, such as `10s` or `1h30m`.",
	}
}

// timeForm is RFC 3339 in UTC.
type timeForm struct{ asInProtobuf }

func (timeForm) print(v protoreflect.Value) (any, error) {
	t := &timestamppb.Timestamp{Seconds: fieldIn(v, "seconds").Int(), Nanos: int32(fieldIn(v, "nanos").Int())}
	if err := t.CheckValid(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnprintable, err)
	}
	return t.AsTime().UTC().Format(time.RFC3339Nano), nil
}

func (timeForm) expected(string) (kind, fix string) {
	return "a time in RFC 3339", `write date, time and zone, such as "2030-01-31T12:00:00Z"`
}

func (timeForm) schema() map[string]any {
	return map[string]any{"type": "string", "format": "date-time"}
}

// percentForm is "25%".
type percentForm struct{}

func (percentForm) print(v protoreflect.Value) (any, error) {
	return fmt.Sprintf("%d%%", fieldIn(v, "value").Uint()), nil
}

func (percentForm) read(printed []byte) (any, bool) {
	text, _ := stringIn(printed)
	digits, found := strings.CutSuffix(text, "%")
	n, err := strconv.ParseUint(digits, 10, 32)
	return map[string]any{"value": n}, found && err == nil
}

func (percentForm) expected(string) (kind, fix string) {
	return "a percentage", `write a whole number and the sign, such as "25%"`
}

func (percentForm) schema() map[string]any {
	return map[string]any{"type": "string", "pattern": "^[0-9]+%$", "description": "A percentage, such as `25%`."}
}

// labelValuesForm is a list of strings.
type labelValuesForm struct{}

func (labelValuesForm) print(v protoreflect.Value) (any, error) {
	return listTree(fieldIn(v, "values").List(), stringForm{}.print)
}

func (labelValuesForm) read(printed []byte) (any, bool) {
	var items []json.RawMessage
	if json.Unmarshal(printed, &items) != nil {
		return nil, false
	}
	for _, item := range items {
		if _, ok := stringIn(item); !ok {
			return nil, false
		}
	}
	return map[string]any{"values": items}, true
}

func (labelValuesForm) expected(string) (kind, fix string) {
	return "a list of label values", `write a list of strings, such as ["ssd"]`
}

func (labelValuesForm) schema() map[string]any {
	return map[string]any{"type": "array", "items": stringForm{}.schema()}
}
