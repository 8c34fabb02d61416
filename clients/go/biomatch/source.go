package biomatch

import (
	"context"
	"io"
)

// Source returns the next request of a stream, or io.EOF itself after the last one. Any other error cancels the stream,
// which then returns that error.
//
// A stream calls its source on a goroutine of its own. When the stream ends, it cancels ctx and does not wait for the
// source to return. A source may reuse a request and its buffers in its next call.
type Source[Request any] func(ctx context.Context) (Request, error)

// FromSlice returns a source of these requests, for one stream.
func FromSlice[Request any](requests ...Request) Source[Request] {
	return func(context.Context) (next Request, err error) {
		if len(requests) == 0 {
			return next, io.EOF
		}
		next, requests = requests[0], requests[1:]
		return next, nil
	}
}

// FromChannel returns a source that ends when the channel is closed.
func FromChannel[Request any](requests <-chan Request) Source[Request] {
	return func(ctx context.Context) (none Request, err error) {
		select {
		case next, ok := <-requests:
			if !ok {
				return none, io.EOF
			}
			return next, nil
		case <-ctx.Done():
			return none, ctx.Err()
		}
	}
}
