package http

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	statuspb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client/jsonform"
	"roster/proto/textfile"
)

// marshaler is a runtime.Marshaler that writes the same JSON as the CLI. It reads that JSON and
// protobuf's, and refuses unknown fields. Otherwise a misspelt field would be ignored without an error.
type marshaler struct{}

func (marshaler) ContentType(any) string { return "application/json" }

func (marshaler) Marshal(v any) ([]byte, error) {
	if m, ok := v.(proto.Message); ok {
		b, err := jsonform.Marshal(m)
		return append(b, '\n'), err
	}
	// The gateway wraps each stream message as {"result": message}. Unwrap it.
	message, _ := v.(map[string]any)
	if m, ok := message["result"].(proto.Message); ok {
		return jsonform.MarshalCompact(m)
	}
	// The error of a stream has the keys of every other error, and gRPC's own form.
	failure, _ := v.(map[string]proto.Message)
	if s, ok := failure["error"].(*statuspb.Status); ok {
		return json.Marshal(struct {
			problemBody
			Error *statuspb.Status `json:"error"`
		}{bodyOf(status.FromProto(s)), s})
	}
	return json.Marshal(v)
}

func (marshaler) Unmarshal(data []byte, v any) error {
	m, ok := v.(proto.Message)
	if !ok {
		return fmt.Errorf("read JSON into %T", v)
	}
	text, err := textfile.Decode(data)
	if err != nil {
		return fmt.Errorf("the body: %w", err)
	}
	if err := jsonform.Unmarshal(text, m); err != nil {
		return cmp.Or(explainBody(text, m.ProtoReflect().Descriptor()), err)
	}
	return nil
}

// NewDecoder reads a body, which has exactly one object.
func (m marshaler) NewDecoder(r io.Reader) runtime.Decoder {
	return runtime.DecoderFunc(func(v any) error {
		data, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		return m.Unmarshal(data, v)
	})
}

func (m marshaler) NewEncoder(w io.Writer) runtime.Encoder {
	return runtime.EncoderFunc(func(v any) error {
		data, err := m.Marshal(v)
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	})
}
