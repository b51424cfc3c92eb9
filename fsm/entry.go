package fsm

import (
	"errors"
	"fmt"
	"hash/crc32"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	storev1 "roster/proto/roster/store/v1"
)

// MaxBatch is the maximum number of commands in one entry.
const MaxBatch = 512

// Errors for broken invariants. Each means that this member's log or build
// differs from the others', so the member must stop.
var (
	// ErrChecksum says that the bytes are not those that the leader wrote.
	ErrChecksum = errors.New("checksum mismatch: these are not the bytes that the leader wrote")
	// ErrUndecodable says that the checksum is correct, but the content is not
	// a valid command.
	ErrUndecodable = errors.New("undecodable command")
	// ErrSchema says that a newer build wrote the entry.
	ErrSchema = errors.New("schema is newer than this build reads")
	// ErrOtherCluster says that the entry belongs to another cluster.
	ErrOtherCluster = errors.New("command of another cluster")
	// ErrOrder says that entries did not arrive in the order of the log.
	ErrOrder = errors.New("entry out of order")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// EncodeEntry returns the content of one Raft entry. In each envelope, schema,
// cluster id and time must be set. It returns an error for no envelopes, for
// more than MaxBatch, and for an envelope without a command.
func EncodeEntry(envelopes []*storev1.Envelope) ([]byte, error) {
	if len(envelopes) == 0 || len(envelopes) > MaxBatch {
		return nil, fmt.Errorf("encode entry: %d commands; an entry holds 1 to %d", len(envelopes), MaxBatch)
	}
	entry := &storev1.Entry{Items: make([]*storev1.Item, len(envelopes))}
	for i, env := range envelopes {
		if env.GetCommand().GetCommand() == nil {
			return nil, fmt.Errorf("encode entry: item %d has no command", i)
		}
		raw, err := proto.Marshal(env)
		if err != nil {
			return nil, fmt.Errorf("encode entry: item %d: %w", i, err)
		}
		entry.Items[i] = &storev1.Item{Envelope: raw, Crc32C: crc32.Checksum(raw, castagnoli)}
	}
	raw, err := proto.Marshal(entry)
	if err != nil {
		return nil, fmt.Errorf("encode entry: %w", err)
	}
	return raw, nil
}

// CheckEntry returns an error unless an entry has the bytes that the leader wrote.
func CheckEntry(raw []byte) error {
	var entry storev1.Entry
	if err := proto.Unmarshal(raw, &entry); err != nil {
		return fmt.Errorf("%w: %w", ErrUndecodable, err)
	}
	for _, item := range entry.GetItems() {
		if crc32.Checksum(item.GetEnvelope(), castagnoli) != item.GetCrc32C() {
			return ErrChecksum
		}
	}
	return nil
}

// decodeEntry returns the envelopes of an entry. It returns an error if any
// part is damaged, so that Apply never applies only a part of an entry.
func decodeEntry(raw []byte) ([]*storev1.Envelope, error) {
	var entry storev1.Entry
	if err := proto.Unmarshal(raw, &entry); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUndecodable, err)
	}
	if n := len(entry.GetItems()); n == 0 || n > MaxBatch {
		return nil, fmt.Errorf("%w: %d items; an entry holds 1 to %d", ErrUndecodable, n, MaxBatch)
	}
	envelopes := make([]*storev1.Envelope, len(entry.GetItems()))
	for i, item := range entry.GetItems() {
		env := &storev1.Envelope{}
		err := proto.Unmarshal(item.GetEnvelope(), env)
		if sum := crc32.Checksum(item.GetEnvelope(), castagnoli); sum != item.GetCrc32C() {
			return nil, fmt.Errorf("item %d (%s): %w", i, commandName(env), ErrChecksum)
		}
		if err != nil {
			return nil, fmt.Errorf("item %d (%s): %w: %w", i, commandName(env), ErrUndecodable, err)
		}
		if err := checkEnvelope(env); err != nil {
			return nil, fmt.Errorf("item %d (%s): %w", i, commandName(env), err)
		}
		envelopes[i] = env
	}
	return envelopes, nil
}

// checkEnvelope returns an error for an envelope with a newer schema, or for one that no
// correct leader can have written.
func checkEnvelope(env *storev1.Envelope) error {
	switch {
	case env.GetSchema() > Schema:
		return fmt.Errorf("%w (schema %d, reads up to %d)", ErrSchema, env.GetSchema(), Schema)
	case env.GetSchema() == 0:
		return fmt.Errorf("%w: no schema", ErrUndecodable)
	case env.GetCommand().GetCommand() == nil:
		return fmt.Errorf("%w: no command that schema %d knows", ErrUndecodable, env.GetSchema())
	case env.GetTime().CheckValid() != nil:
		return fmt.Errorf("%w: no valid time", ErrUndecodable)
	}
	return nil
}

// Command wraps a message, such as a *storev1.PutMember, in a Command. It panics if Command
// has no field of the message's type.
func Command(content proto.Message) *storev1.Command {
	c, m := &storev1.Command{}, content.ProtoReflect()
	fields := c.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if fields.Get(i).Message() == m.Descriptor() {
			c.ProtoReflect().Set(fields.Get(i), protoreflect.ValueOfMessage(m))
			return c
		}
	}
	panic(fmt.Sprintf("there is no command with a %s", m.Descriptor().FullName()))
}

// commandName returns the field name of the command, for messages.
func commandName(env *storev1.Envelope) string {
	m := env.GetCommand().ProtoReflect()
	if !m.IsValid() {
		return "no command"
	}
	field := m.WhichOneof(m.Descriptor().Oneofs().ByName("command"))
	if field == nil {
		return "unknown command"
	}
	return string(field.Name())
}
