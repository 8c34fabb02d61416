// Driver lets the suite in clients/conformance check the library. The suite's README describes the commands.
package main

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path"
	"reflect"
	"strconv"
	"strings"
	"time"

	"git.example.org/biomatchd.git/clients/go/biomatch"
	"google.golang.org/protobuf/proto"
)

const longestLine = 65 << 20

var (
	errSource      = errors.New("source")
	errChanged     = errors.New("changed")
	errUnsupported = errors.New("unsupported")
	errEnough      = errors.New("ok")
)

type driver struct{ client *biomatch.Client }

func main() {
	var d driver
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, longestLine)
	for lines.Scan() {
		fmt.Println(outcome(d.run(context.Background(), strings.Split(lines.Text(), " "))))
	}
	check(lines.Err())
}

func (d *driver) run(ctx context.Context, words []string) (proto.Message, error) {
	switch words[0] {
	case "open":
		return nil, d.open(words[1:])
	case "call":
		return d.call(ctx, words[1], words[2])
	case "verdict":
		ctx, cancel := context.WithTimeout(ctx, time.Duration(number(words[3]))*time.Millisecond)
		defer cancel()
		return d.client.AwaitVerdict(ctx, words[1], words[2])
	case "stream":
		return nil, d.stream(ctx, words[1], number(words[2]), words[3:])
	case "cancel":
		return d.cancel(ctx, words[1], words[2:])
	}
	return nil, errUnsupported
}

// cancel runs a command, and cancels it once the file exists.
func (d *driver) cancel(ctx context.Context, file string, words []string) (proto.Message, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_ = d.act(ctx, "await:"+file) // It fails only if the command has ended.
		cancel()
	}()
	return d.run(ctx, words)
}

// outcome returns the last line of a command.
func outcome(response proto.Message, err error) string {
	var failure *biomatch.Error
	switch {
	case err == errSource, err == errChanged, err == errUnsupported, err == errEnough:
		return err.Error()
	case errors.Is(err, context.Canceled):
		return "cancelled"
	case errors.As(err, &failure):
		retryable := 0
		if failure.Retryable() {
			retryable = 1
		}
		return fmt.Sprintf("error %d %s %s %d %d", failure.Code, word(string(failure.Reason)), word(failure.Field),
			failure.RetryAfter.Milliseconds(), retryable)
	case err != nil:
		return "refused " + err.Error()
	case response != nil:
		return "ok " + encode(response)
	}
	return "ok"
}

func (d *driver) open(words []string) (err error) {
	if d.client != nil {
		check(d.client.Close())
	}
	d.client, err = biomatch.New(biomatch.Config{
		Addresses:   strings.Split(words[0], ","),
		Keys:        biomatch.PEM(words[1], words[2], words[3]),
		OneTry:      time.Duration(number(words[4])) * time.Millisecond,
		AllTries:    time.Duration(number(words[5])) * time.Millisecond,
		ReturnAfter: time.Duration(number(words[6])) * time.Millisecond,
	})
	return err
}

func (d *driver) call(ctx context.Context, rpc, text string) (proto.Message, error) {
	method := reflect.ValueOf(d.client).MethodByName(path.Base(rpc))
	if !method.IsValid() {
		return nil, errUnsupported
	}
	request := decode(reflect.Zero(method.Type().In(1)).Interface().(proto.Message), text)
	results := method.Call([]reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(request)})
	if !proto.Equal(request, decode(request, text)) {
		return nil, errChanged
	}
	err, _ := results[1].Interface().(error)
	return results[0].Interface().(proto.Message), err
}

func (d *driver) stream(ctx context.Context, rpc string, limit int, steps []string) error {
	switch path.Base(rpc) {
	case "Walk":
		return play(ctx, d, d.client.Walk, limit, steps)
	case "BulkEnrol":
		return play(ctx, d, d.client.BulkEnrol, limit, steps)
	case "Backup":
		return play(ctx, d, withSource(d.client.Backup), limit, steps)
	case "StreamChanges":
		return play(ctx, d, withSource(d.client.StreamChanges), limit, steps)
	}
	return errUnsupported
}

// withSource lets a stream with one request get it from a source.
func withSource[Request, Handler any](
	stream func(context.Context, Request, Handler) error,
) func(context.Context, biomatch.Source[Request], Handler) error {
	return func(ctx context.Context, source biomatch.Source[Request], handle Handler) error {
		request, err := source(ctx)
		check(err)
		return stream(ctx, request, handle)
	}
}

// play runs a stream whose source does the steps, and prints its responses.
func play[Request, Response proto.Message](
	ctx context.Context, d *driver, stream func(context.Context, biomatch.Source[Request], func(Response) error) error,
	limit int, steps []string,
) error {
	var none Request
	requests := map[int]Request{}
	for i, step := range steps {
		if step != "fail" && !strings.Contains(step, ":") {
			requests[i] = decode(none, step).(Request)
		}
	}
	at := -1
	source := func(ctx context.Context) (Request, error) {
		for at++; at < len(steps); at++ {
			if request, ok := requests[at]; ok {
				return request, nil
			}
			if err := d.act(ctx, steps[at]); err != nil {
				return none, err
			}
		}
		return none, io.EOF
	}
	err := stream(ctx, source, func(response Response) error {
		fmt.Println("message", encode(response))
		if limit--; limit == 0 {
			return errEnough
		}
		return nil
	})
	for i, request := range requests {
		if !proto.Equal(request, decode(none, steps[i])) {
			return errChanged
		}
	}
	return err
}

// act does a step that is not a request.
func (d *driver) act(ctx context.Context, step string) error {
	switch parts := strings.Split(step, ":"); parts[0] {
	case "await":
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			if _, err := os.Stat(parts[1]); err == nil {
				break
			}
		}
		return ctx.Err()
	case "call":
		_, _ = d.call(ctx, parts[1], parts[2]) // The step ignores the result.
		return nil
	}
	return errSource
}

// decode returns a new message of the same type as like.
func decode(like proto.Message, text string) proto.Message {
	data, err := hex.DecodeString(strings.TrimPrefix(text, "-"))
	check(err)
	message := like.ProtoReflect().New().Interface()
	check(proto.Unmarshal(data, message))
	return message
}

func encode(message proto.Message) string {
	data, err := proto.Marshal(message)
	check(err)
	return word(hex.EncodeToString(data))
}

func word(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

func number(text string) int {
	value, err := strconv.Atoi(text)
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
