package loadfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"roster/internal/diagnosis"
)

const queryFix = "save the answer of Prometheus' /api/v1/query_range to `" + Query + "`"

// answers reads JSON one sample at a time.
type answers struct {
	*json.Decoder
	take   func(entry) error
	series int
}

// readAnswers reads one or more answers to a range query, or their lists of series, which promtool prints.
func readAnswers(text io.Reader, take func(entry) error) (err error) {
	a := &answers{Decoder: json.NewDecoder(text), take: take}
	for err == nil && a.More() {
		err = a.part(0)
	}
	switch _, own := errors.AsType[*Error](err); {
	case own:
		return err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fault(0, queryFix, "the JSON ends too early")
	case err != nil:
		return fault(0, queryFix, "the JSON cannot be read after byte %d: %v", a.InputOffset(), err)
	case a.series == 0:
		return fault(0, queryFix+", with a start and an end between which it has figures", "the JSON has no series")
	}
	return nil
}

// inside reads a list or an object. It calls read for each element, or for each key.
func inside(d *json.Decoder, read func(key string) error) error {
	open, err := d.Token()
	if _, ok := open.(json.Delim); !ok {
		return err
	}
	for d.More() {
		var token json.Token
		if open == json.Delim('{') {
			if token, err = d.Token(); err != nil {
				return err
			}
		}
		key, _ := token.(string)
		if err := read(key); err != nil {
			return err
		}
	}
	_, err = d.Token()
	return err
}

// part reads an answer, its data, its list of series, or one series.
func (a *answers) part(depth int) error {
	const deepest = 4
	var labels map[string]string
	var early json.RawMessage // values that stand before their labels
	err := inside(a.Decoder, func(key string) error {
		switch key {
		case "", "data", "result":
			if depth < deepest {
				return a.part(depth + 1)
			}
		case "metric":
			return a.Decode(&labels)
		case "values":
			if labels == nil {
				return a.Decode(&early)
			}
			return a.values(a.Decoder, fromLabels(labels))
		case "value":
			return fault(0, queryFix, "the JSON has the values of one moment, not of a range")
		case "error":
			return a.refusal()
		}
		return a.Decode(new(json.RawMessage))
	})
	if err != nil || early == nil {
		return err
	}
	return a.values(json.NewDecoder(bytes.NewReader(early)), fromLabels(labels))
}

func (a *answers) refusal() error {
	var text string
	if err := a.Decode(&text); err != nil || text == "" {
		return err
	}
	return fault(0, "correct the query, and save its answer again", "Prometheus refused the query: %s", diagnosis.OneLine(text, 200))
}

func (a *answers) values(d *json.Decoder, o origin) error {
	if o.Service == "" {
		return fault(0, queryFix, "a series has no label `service`")
	}
	a.series++
	var pair []json.RawMessage
	at := func(i int) cell { return cell{text: strings.Trim(string(pair[i]), `"`)} }
	return inside(d, func(string) error {
		if err := d.Decode(&pair); err != nil {
			return err
		}
		if len(pair) != 2 {
			return fault(0, queryFix, "a sample of %s is not a time and a value", o.Name)
		}
		return a.take(entry{o, at(0), at(1)})
	})
}
