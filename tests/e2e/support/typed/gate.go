// Package gate is a user's program that has to compile. It is not run.
package gate

import (
	"context"

	"git.example.org/biomatchd.git/clients/go/biomatch"
	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
)

type Cases interface {
	AwaitVerdict(context.Context, string, string) (*v1.AwaitCaseResponse, error)
	AwaitCase(context.Context, *v1.AwaitCaseRequest) (*v1.AwaitCaseResponse, error)
	NextCase(context.Context, *v1.NextCaseRequest) (*v1.NextCaseResponse, error)
	RepeatErasures(context.Context, *v1.RepeatErasuresRequest) (*v1.RepeatErasuresResponse, error)
}

var _ Cases = struct{ *biomatch.Client }{}

func Confirmed(ctx context.Context, cases Cases, answer *v1.VerifyResponse) bool {
	if answer.Reason == v1.Reason_REASON_EARLIER_FINDING {
		return false
	}
	verdict, err := cases.AwaitVerdict(ctx, "trial", answer.CaseId)
	return err == nil && verdict.Finding == v1.CaseFinding_CASE_FINDING_SAME
}
