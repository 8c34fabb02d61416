// Package gate is a program for the library of f59ed65. It is not run.
package gate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"git.example.org/biomatchd.git/clients/go/biomatch"
	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
)

// Service is what a mock implements. Even a further variadic parameter would break it.
type Service interface {
	io.Closer
	Verify(context.Context, *v1.VerifyRequest) (*v1.VerifyResponse, error)
	ListCases(context.Context, *v1.ListCasesRequest) (*v1.ListCasesResponse, error)
	Backup(context.Context, *v1.BackupRequest, func(*v1.BackupResponse) error) error
	Walk(context.Context, biomatch.Source[*v1.WalkRequest], func(*v1.WalkResponse) error) error
	BulkEnrol(context.Context, biomatch.Source[*v1.BulkEnrolRequest], func(*v1.BulkEnrolResponse) error) error
	RunGate(context.Context, biomatch.Source[*v1.WalkRequest], biomatch.Gate) error
}

var Formats = []func(string, string, string) biomatch.Keys{biomatch.PEM, biomatch.PKCS12}
var Kinds = []error{biomatch.ErrInvalidRequest, biomatch.ErrDenied, biomatch.ErrUnavailable, biomatch.ErrRefused}

func Connect(keys biomatch.Keys, wait time.Duration) (Service, error) {
	return biomatch.New(biomatch.Config{
		Addresses: []string{"localhost:8443"}, Keys: keys, OneTry: wait, AllTries: wait, ReturnAfter: wait, DialOptions: nil,
	})
}

func Verify(ctx context.Context, service Service, live []byte) (bool, []byte) {
	answer, err := service.Verify(ctx, &v1.VerifyRequest{Purpose: "trial", SubjectId: "K1", Probe: biomatch.Picture(live)})
	var failure *biomatch.Error
	if errors.As(err, &failure) && !errors.Is(err, biomatch.ReasonGalleryUnknown) && failure.Retryable() {
		fmt.Println(failure.Code == failure.GRPCStatus().Code(), failure.Message+failure.Field+failure.Metadata[string(failure.Reason)])
		time.Sleep(failure.RetryAfter)
	}
	return answer.GetDecision() == v1.Decision_DECISION_MATCH, answer.GetReceipt().GetHash()
}

func Lane(ctx context.Context, service Service, frames chan *v1.WalkRequest, show func(*v1.Passage)) error {
	gate := biomatch.Gate{Camera: "gate", Open: show, Shut: show, Unused: func(*v1.WalkFrame) {}}
	return service.RunGate(ctx, biomatch.FromChannel(frames), gate)
}

func Enrol(ctx context.Context, service Service, faces ...*v1.BulkEnrolRequest) error {
	return service.BulkEnrol(ctx, biomatch.FromSlice(faces...), func(one *v1.BulkEnrolResponse) error {
		if failed, ok := one.Result.(*v1.BulkEnrolResponse_Error); ok {
			return biomatch.Reason(failed.Error.Reason)
		}
		return nil
	})
}
