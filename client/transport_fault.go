package client

import (
	"errors"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// brokenCall has parts of the texts with which grpc ends a call that has no answer. It has no types for them.
var brokenCall = []string{
	"RST_STREAM", "GOAWAY", "received prior goaway", "transport is closing", "the connection is draining",
	"error reading from server", "keepalive ping failed", "without sending trailers",
}

// withPlainFault returns the text of an error, with plain words in the place of a fault of HTTP/2.
func withPlainFault(text string, err error) string {
	var inner interface{ GRPCStatus() *status.Status }
	if !errors.As(err, &inner) || Reason(err) != "" {
		return text
	}
	s := inner.GRPCStatus()
	if !slices.ContainsFunc(brokenCall, func(part string) bool { return strings.Contains(s.Message(), part) }) {
		return text
	}
	plain := "the connection broke before the member answered; it may be busy or restarting"
	if s.Code() == codes.DeadlineExceeded {
		plain = "the deadline passed before a member answered"
	}
	return strings.Replace(text, s.Message(), plain, 1)
}
