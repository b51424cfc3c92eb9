package diagnosis

import "fmt"

// textError is an error that knows its fix.
type textError struct {
	text    Text
	wrapped error
}

func (e *textError) Error() string { return e.text.String() }
func (e *textError) Unwrap() error { return e.wrapped }

// Errorf is like fmt.Errorf, and keeps the fix apart as [Sprintf] does. Callers may wrap the error with %w.
func Errorf(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return divide(err.Error(), format, args).Wrap(err)
}

// Wrap returns an error with this text. errors.Is finds err in it, which may be nil.
func (t Text) Wrap(err error) error { return &textError{t, err} }

// Of returns the text of an error, which may be nil.
func Of(err error) Text {
	if err == nil {
		return Text{}
	}
	return Plain(err.Error()).withFixesOf(textsIn(err))
}

// textsIn returns the texts of the outermost errors that know their fixes.
func textsIn(err error) (all []Text) {
	switch err := err.(type) { //nolint:errorlint // this function walks the tree itself
	case *textError:
		return []Text{err.text}
	case interface{ Unwrap() error }:
		return textsIn(err.Unwrap())
	case interface{ Unwrap() []error }:
		for _, one := range err.Unwrap() {
			all = append(all, textsIn(one)...)
		}
	}
	return all
}
