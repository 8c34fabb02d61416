package biomatch

import (
	"context"
	"io"
	"math"

	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

// A window is the number of requests that may be unanswered.
const (
	firstBulkWindow = 8
	noWindow        = math.MaxInt
)

var (
	walkMethod      = method{"biomatch.v1.LaneService", "Walk"}
	bulkEnrolMethod = method{"biomatch.v1.EnrolmentService", "BulkEnrol"}
)

// Walk sends the frames of a lane's cameras, and calls handle for each response, on the caller's goroutine.
// It returns once the frames have ended and all passages are answered, or with the first error of the service, the
// source or handle. It is not repeated: after an error, open passages get no answer, and the lane calls Walk again.
//
// A MATCH does not say that the person stands at the gate. Use [Client.RunGate] to open one.
func (c *Client) Walk(ctx context.Context, frames Source[*v1.WalkRequest], handle func(*v1.WalkResponse) error) error {
	return stream(ctx, c, walkMethod, noWindow, frames, handle)
}

// BulkEnrol enrols many faces as fast as the service allows, and calls handle for each response, on the caller's
// goroutine. A face that fails has an error in its response, and the stream continues.
//
// The stream is not repeated. To resume after an error, set your own request ids and send again what was not answered.
func (c *Client) BulkEnrol(
	ctx context.Context, faces Source[*v1.BulkEnrolRequest], handle func(*v1.BulkEnrolResponse) error,
) error {
	return stream(ctx, c, bulkEnrolMethod, firstBulkWindow, faces, handle)
}

// stream runs one stream to its end.
func stream[Request proto.Message, Response any](
	ctx context.Context, c *Client, m method, window int, source Source[Request], handle func(*Response) error,
) error {
	err := c.withConn(m.service, c.router.choose(ctx, m.service), func(conn *grpc.ClientConn, trailer *metadata.MD) error {
		ctx, cancel := context.WithCancel(ctx)
		flow := newFlow(window, c.allTries, cancel)
		defer flow.end(nil) // This also cancels the stream if handle panics.
		bothWays := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
		wire, err := conn.NewStream(c.position.attach(ctx), bothWays, m.path())
		if err != nil {
			return flow.end(errorOf(err))
		}
		flow.opened()
		go func() {
			if err := send(ctx, wire, flow, source); err != nil {
				flow.end(err)
			}
		}()
		return flow.end(receive(wire, flow, trailer, handle))
	})
	c.position.resetAfter(err)
	return err
}

func send[Request proto.Message](ctx context.Context, wire grpc.ClientStream, flow *flow, source Source[Request]) error {
	for flow.awaitRoom() {
		request, err := source(ctx)
		if err == io.EOF {
			flow.sentAll()
			return errorOf(wire.CloseSend())
		}
		if err != nil {
			return err
		}
		packed, err := pack(request)
		if err != nil {
			return err
		}
		flow.sending()
		if err := wire.SendMsg(packed); err == io.EOF {
			break // The stream has ended, and receive gets its status.
		} else if err != nil {
			return errorOf(err)
		}
	}
	return nil
}

func receive[Response any](wire grpc.ClientStream, flow *flow, trailer *metadata.MD, handle func(*Response) error) error {
	for {
		response := new(Response)
		if err := wire.RecvMsg(response); err != nil {
			*trailer = wire.Trailer()
			if err == io.EOF {
				return nil
			}
			return errorOf(err)
		}
		flow.received(response)
		if err := handle(response); err != nil {
			return err
		}
		flow.handled()
	}
}
