// Package jsonform converts every message to one JSON form, and the same form in YAML.
// The CLI prints it with -o json, and HTTP answers with it. Unmarshal reads it back, and
// ValueSchema describes it.
//
//   - Keys are proto names in snake_case, in the order of the .proto file.
//   - Every field is printed. An empty list is [], an empty map is {}, and zero values
//     are written. A field that has presence and is not set is null: a message, an
//     optional field, or a member of a oneof.
//   - Enums are lower-case words without their prefix, such as up or floor_broken. The
//     zero value is "unspecified". A number that this build does not know is
//     "unknown_7".
//   - Numbers are JSON numbers, also with 64 bits.
//   - Durations are written as in a topology file, such as 10s or 1h30m. Timestamps are
//     RFC 3339 in UTC. A percentage is "25%", and label values are a list, as in the
//     file.
//   - Bytes are a string if they are valid UTF-8. Otherwise they are "base64:" and
//     their base64 text.
//   - Maps are sorted by key. NaN, infinities and strings that are not UTF-8 are
//     refused.
//
// The same message always gives the same bytes. The package must not know what any
// message means. It keeps no state. Every function may be called concurrently, as long
// as nothing changes the message. Begin reading at Marshal. The interface form keeps the
// printing, the reading and the description of each kind of value together.
package jsonform
