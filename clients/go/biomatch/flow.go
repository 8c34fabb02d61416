package biomatch

import (
	"context"
	"fmt"
	"sync"
	"time"

	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
	"google.golang.org/grpc/codes"
)

// flow is the state that the two directions of a stream share. It keeps the sender within the window, and ends the
// stream if the service owes a response and stays silent.
type flow struct {
	silence time.Duration
	cancel  context.CancelFunc

	mu                 sync.Mutex
	changed            *sync.Cond
	watchdog           *time.Timer // It runs while the client waits for the service, and is nil otherwise.
	window, unanswered int
	isOpening          bool
	isHandling         bool // The caller's time on a response is not the service's silence.
	hasSentAll         bool
	hasEnded           bool
	result             error
}

func newFlow(window int, silence time.Duration, cancel context.CancelFunc) *flow {
	f := &flow{window: window, silence: silence, cancel: cancel}
	f.changed = sync.NewCond(&f.mu)
	f.update(func() { f.isOpening = true })
	return f
}

func (f *flow) opened()  { f.update(func() { f.isOpening = false }) }
func (f *flow) sending() { f.update(func() { f.unanswered++ }) }
func (f *flow) sentAll() { f.update(func() { f.hasSentAll = true }) }
func (f *flow) handled() { f.update(func() { f.isHandling = false }) }

func (f *flow) received(response any) {
	f.update(func() {
		f.isHandling = true
		switch response := response.(type) {
		case *v1.WalkResponse:
			if response.GetFrame() != nil {
				f.unanswered--
			}
		case *v1.BulkEnrolResponse:
			f.unanswered--
			if response.Window > 0 {
				f.window = int(response.Window)
			}
		}
	})
}

// awaitRoom waits until another request may be sent. It returns false if the stream has ended.
func (f *flow) awaitRoom() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.unanswered >= f.window && !f.hasEnded {
		f.changed.Wait()
	}
	return !f.hasEnded
}

// end cancels the stream. It returns the result of the first call, which is the cause of any later ones.
func (f *flow) end(result error) error {
	f.update(func() {
		if !f.hasEnded {
			f.hasEnded, f.result = true, result
		}
		result = f.result
	})
	f.cancel()
	return result
}

// update changes the state under the lock, and then starts or stops the watchdog.
func (f *flow) update(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
	f.changed.Signal()
	isWaiting := (f.isOpening || f.unanswered > 0 || f.hasSentAll) && !f.isHandling && !f.hasEnded
	switch {
	case isWaiting && f.watchdog == nil:
		f.watchdog = time.AfterFunc(f.silence, f.timeOut)
	case !isWaiting && f.watchdog != nil:
		f.watchdog.Stop()
		f.watchdog = nil
	}
}

func (f *flow) timeOut() {
	message := fmt.Sprintf("the service has not answered for %v; open the stream again", f.silence)
	f.end(&Error{Code: codes.DeadlineExceeded, Message: message})
}
