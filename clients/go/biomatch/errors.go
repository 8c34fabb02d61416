package biomatch

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Reason is the stable name of a failure. Test for one with errors.Is(err, biomatch.ReasonOverloaded).
// A newer service may send reasons that have no constant here.
type Reason string

// Error returns the reason's name.
func (r Reason) Error() string { return string(r) }

// Every [Error] matches one of these four kinds in errors.Is.
var (
	// ErrInvalidRequest means that the request is at fault: its picture, or the program that made it.
	ErrInvalidRequest = errors.New("biomatch: invalid request")
	// ErrDenied means that the policy does not allow this endpoint the call.
	ErrDenied = errors.New("biomatch: denied")
	// ErrUnavailable means that the service cannot be reached or cannot answer now.
	ErrUnavailable = errors.New("biomatch: unavailable")
	// ErrRefused is any other failure, for instance a gallery that does not exist.
	ErrRefused = errors.New("biomatch: refused")
)

// ErrClosed is returned by calls after [Client.Close].
var ErrClosed = errors.New("biomatch: the client is closed")

// Error is a call or stream that failed. Nothing was decided: the gate stays shut, and an officer comes.
type Error struct {
	// Code is the gRPC status.
	Code codes.Code
	// Reason is empty if the error does not come from the service, as for a broken connection.
	Reason Reason
	// Message is a text for people.
	Message string
	// Field is the field of the request that is at fault, if any.
	Field string
	// RetryAfter is the wait that the service asks for, or 0.
	RetryAfter time.Duration
	// Metadata has further facts about the reason.
	Metadata map[string]string
}

// Error returns the message, and the reason or else the status.
func (e *Error) Error() string {
	if e.Reason != "" {
		return fmt.Sprintf("biomatch: %s (%s)", e.Message, e.Reason)
	}
	return fmt.Sprintf("biomatch: %s (%s)", e.Message, e.Code)
}

// Is matches the error's reason, its kind, and the context error that corresponds to its status.
func (e *Error) Is(target error) bool {
	switch target {
	case context.Canceled:
		return e.Code == codes.Canceled
	case context.DeadlineExceeded:
		return e.Code == codes.DeadlineExceeded
	}
	return target == e.Reason || target == e.kind()
}

// GRPCStatus lets status.Code and status.FromError read the code and the message.
func (e *Error) GRPCStatus() *status.Status { return status.New(e.Code, e.Message) }

// Retryable reports whether the same request may succeed a moment later, or at another address.
func (e *Error) Retryable() bool {
	switch e.Code {
	case codes.Unavailable, codes.DeadlineExceeded:
		return true
	case codes.ResourceExhausted:
		return e.Reason == "" || e.Reason == ReasonOverloaded || e.Reason == ReasonOutOfMemory
	}
	return e.Reason == ReasonFollowsAnother
}

func (e *Error) kind() error {
	switch e.Code {
	case codes.InvalidArgument:
		return ErrInvalidRequest
	case codes.PermissionDenied, codes.Unauthenticated:
		return ErrDenied
	case codes.Unavailable, codes.DeadlineExceeded, codes.ResourceExhausted:
		return ErrUnavailable
	}
	return ErrRefused
}

// errorOf turns an error of gRPC or of a context into an *Error. It returns nil for nil.
func errorOf(err error) error {
	if err == nil {
		return nil
	}
	reported, ok := status.FromError(err)
	if !ok {
		reported = status.FromContextError(err)
	}
	failure := &Error{Code: reported.Code(), Message: reported.Message()}
	for _, detail := range reported.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			failure.Reason, failure.Metadata = Reason(detail.Reason), detail.Metadata
		case *errdetails.RetryInfo:
			failure.RetryAfter = detail.RetryDelay.AsDuration()
		case *errdetails.BadRequest:
			if len(detail.FieldViolations) > 0 {
				failure.Field = detail.FieldViolations[0].Field
			}
		}
	}
	return failure
}
