package biomatch

import (
	"context"
	"errors"
	"hash/maphash"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

const (
	firstPause   = 200 * time.Millisecond
	longestPause = 5 * time.Second
)

// method names an RPC.
type method struct{ service, name string }

func (m method) path() string { return "/" + m.service + "/" + m.name }

// unary makes a call that has one response.
func unary[Response any](ctx context.Context, c *Client, m method, request proto.Message) (*Response, error) {
	packed, err := pack(request)
	if err != nil {
		return nil, err
	}
	response := new(Response)
	if err := c.repeat(ctx, m, packed, response); err != nil {
		c.position.resetAfter(err)
		return nil, err
	}
	return response, nil
}

// repeat tries until the request is answered, cannot be answered, or the time is over.
func (c *Client) repeat(ctx context.Context, m method, request, response any) error {
	ctx, cancel := context.WithTimeout(ctx, c.allTries)
	defer cancel()
	deadline, _ := ctx.Deadline()
	pauses := pauses{base: firstPause, skipOne: len(c.pool.config.Addresses) > 1}
	for {
		err := c.try(ctx, m, request, response)
		var failure *Error
		if !errors.As(err, &failure) || !failure.Retryable() {
			return err
		}
		pause := pauses.next(failure.RetryAfter)
		if pause >= time.Until(deadline) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return errorOf(ctx.Err())
			}
			return err
		}
	}
}

func (c *Client) try(ctx context.Context, m method, request, response any) error {
	return c.withConn(ctx, m.service, func(conn *grpc.ClientConn) error {
		ctx, cancel := context.WithTimeout(c.position.attach(ctx), c.oneTry)
		defer cancel()
		var trailer metadata.MD
		err := conn.Invoke(ctx, m.path(), request, response, grpc.Trailer(&trailer))
		c.position.advance(trailer)
		return errorOf(err)
	})
}

// withConn runs one try or one stream at the address that serves, with the newest keys.
func (c *Client) withConn(ctx context.Context, service string, use func(*grpc.ClientConn) error) error {
	current, err := c.pool.acquire()
	if err != nil {
		return err
	}
	defer c.pool.release(current)
	address := c.router.choose(ctx, service, current.conns)
	err = use(current.conns[address])
	var failure *Error
	if !errors.As(err, &failure) {
		return err
	}
	if c.pool.isClosed() {
		return ErrClosed // gRPC's own error may look retryable.
	}
	if failure.Retryable() {
		c.router.forget(service, address)
	}
	return err
}

// pauses is the exponential back-off between the tries of one call.
type pauses struct {
	base    time.Duration
	skipOne bool // Another address may answer at once.
}

// next returns the next pause, which is at least the one that the service has asked for.
func (p *pauses) next(asked time.Duration) time.Duration {
	if p.skipOne && asked == 0 {
		p.skipOne = false
		return 0
	}
	pause := p.base
	if p.base *= 2; p.base > longestPause {
		p.base = longestPause
	}
	if pause < asked {
		pause = asked
	}
	// Each Hash has a random seed. Before Go 1.20, math/rand would give every kiosk the same jitter.
	return pause + time.Duration(new(maphash.Hash).Sum64()%uint64(pause/2))
}
