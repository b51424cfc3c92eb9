//go:build !linux

package postfix

import (
	"errors"
	"os"
)

func watchRenames(string) (*os.File, error) { return nil, errors.ErrUnsupported }

func readRenames(*os.File, func(string)) {}
