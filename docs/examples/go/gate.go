// Gate is a gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains the arguments.
//
// It exits with 0 if the traveller may go on. After any other status, an officer has to come.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"git.example.org/biomatchd.git/clients/go/biomatch"
	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
)

type gate struct {
	client                                    *biomatch.Client
	purpose, gallery, subject, born, document string
}

func (g gate) mayGoOn(ctx context.Context, captures []string) (bool, error) {
	for _, capture := range captures {
		next, err := g.ask(ctx, capture)
		if next.GetStep() == v1.Step_STEP_WAIT_FOR_CASE {
			fmt.Println("wait for the officer")
			next, err = record(g.client.AwaitVerdict(ctx, g.purpose, next.CaseId))
		}
		if next.GetStep() != v1.Step_STEP_CAPTURE_AGAIN {
			return next.GetStep() == v1.Step_STEP_GO_ON, err // An unset or unknown step means an officer.
		}
		fmt.Println(next.Text)
	}
	return false, nil
}

func (g gate) ask(ctx context.Context, capture string) (*v1.NextStep, error) {
	age := &v1.Age{Kind: &v1.Age_DateOfBirth{DateOfBirth: g.born}}
	live, err := os.ReadFile(capture)
	if err != nil {
		return nil, err
	}
	if g.document == "-" {
		return record(g.client.Verify(ctx, &v1.VerifyRequest{
			Purpose: g.purpose, Gallery: g.gallery, SubjectId: g.subject, Age: age, Probe: biomatch.Picture(live),
		}))
	}
	portrait, err := os.ReadFile(g.document)
	if err != nil {
		return nil, err
	}
	// This stores the capture if it matches the document. With a chip, send Dg2, Sod and Dg1 in place of the picture.
	return record(g.client.Enrol(ctx, &v1.EnrolRequest{
		Purpose: g.purpose, Gallery: g.gallery, SubjectId: g.subject, Age: age, Reference: biomatch.Picture(live),
		Document: &v1.Document{Picture: biomatch.Picture(portrait)},
	}))
}

type answer interface {
	GetReceipt() *v1.Receipt
	GetNext() *v1.NextStep
}

// record keeps the receipt, as `biomatch audit prove` reads it, and returns the next step.
func record(a answer, err error) (*v1.NextStep, error) {
	if err != nil {
		return nil, err
	}
	if receipt := a.GetReceipt(); receipt != nil {
		fmt.Printf("receipt %d:%x\n", receipt.Sequence, receipt.Hash)
	}
	return a.GetNext(), nil
}

func run(args []string) (bool, error) {
	keys := biomatch.PEM(args[1], args[2]+".pem", args[2]+".key")
	client, err := biomatch.New(biomatch.Config{Addresses: strings.Split(args[0], ","), Keys: keys})
	if err != nil {
		return false, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	defer cancel()
	return gate{client, args[3], args[4], args[5], args[6], args[7]}.mayGoOn(ctx, args[8:])
}

func main() {
	if len(os.Args) < 10 {
		fmt.Fprintln(os.Stderr, "gate TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- CAPTURE...")
		os.Exit(64)
	}
	var fault *biomatch.Error
	switch passed, err := run(os.Args[1:]); {
	case errors.As(err, &fault): // Nothing was decided.
		fmt.Fprintln(os.Stderr, "fault", fault.Code, fault.Reason, fault.Field, fault.Message)
		os.Exit(4)
	case err != nil:
		fmt.Fprintln(os.Stderr, "fault", err)
		os.Exit(4)
	case !passed:
		fmt.Println("call an officer")
		os.Exit(3)
	}
	fmt.Println("go on")
}
