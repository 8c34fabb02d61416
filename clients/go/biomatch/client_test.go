package biomatch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

const patience = 3 * time.Minute

var lookUp = &v1.GetSubjectRequest{Purpose: "trial", Gallery: "trial", SubjectId: "K1234567"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Errorf("got %v, want %v", err, target)
		}
	}
}

func file(t *testing.T, name string) string {
	folder := os.Getenv("TEST_FOLDER")
	if folder == "" {
		t.Skip("tests/e2e/clients/client_go_test.py runs this with a daemon")
	}
	return filepath.Join(folder, name)
}

func pemKeys(t *testing.T, key string) Keys {
	return PEM(file(t, "ca.pem"), file(t, "lane.pem"), file(t, key))
}

func connect(t *testing.T, keys Keys) *Client {
	t.Helper()
	client, err := New(Config{Addresses: []string{os.Getenv("TEST_ADDRESS")}, Keys: keys, OneTry: patience, AllTries: patience})
	must(t, err)
	t.Cleanup(func() { must(t, client.Close()) })
	return client
}

func TestEveryRPCIsAMethod(t *testing.T) {
	want := map[string]bool{"AwaitVerdict": true, "Close": true, "RunGate": true}
	protoregistry.GlobalFiles.RangeFilesByPackage("biomatch.v1", func(file protoreflect.FileDescriptor) bool {
		for i := 0; i < file.Services().Len(); i++ {
			for j, rpcs := 0, file.Services().Get(i).Methods(); j < rpcs.Len(); j++ {
				want[string(rpcs.Get(j).Name())] = true
			}
		}
		return true
	})
	got := map[string]bool{}
	for i, client := 0, reflect.TypeFor[*Client](); i < client.NumMethod(); i++ {
		got[client.Method(i).Name] = true
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestKeysAsPeopleSaveThem(t *testing.T) {
	for _, keys := range []Keys{
		PKCS12(file(t, "ca.pem"), file(t, "lane.p12"), "sésame"),
		PKCS12(file(t, "ca.pem"), file(t, "3des.pfx"), ""),
		PEM(file(t, "ca.pem"), file(t, "notepad.pem"), file(t, "notepad.pem")),
	} {
		_, err := connect(t, keys).GetSubject(context.Background(), lookUp)
		must(t, err)
	}
}

func TestBadSettingsAreNamed(t *testing.T) {
	here, keys := []string{"localhost:1"}, pemKeys(t, "lane.key")
	for want, config := range map[string]Config{
		"no Addresses":                {Keys: keys},
		"no Keys":                     {Addresses: here},
		`"https://localhost" is not`:  {Addresses: []string{"https://localhost"}, Keys: keys},
		"OneTry is 5ns":               {Addresses: here, Keys: keys, OneTry: 5},
		"gone.key: no such file":      {Addresses: here, Keys: pemKeys(t, "gone.key")},
		"locked.key is encrypted":     {Addresses: here, Keys: pemKeys(t, "locked.key")},
		"and its key in PEM":          {Addresses: here, Keys: pemKeys(t, "lane.p12")},
		"password incorrect":          {Addresses: here, Keys: PKCS12(file(t, "ca.pem"), file(t, "lane.p12"), "wrong")},
		"lane.key has no certificate": {Addresses: here, Keys: PKCS12(file(t, "lane.key"), file(t, "3des.pfx"), "")},
	} {
		if _, err := New(config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestErrorsHaveReasonsAndKinds(t *testing.T) {
	client, ctx := connect(t, pemKeys(t, "lane.key")), context.Background()
	_, err := client.GetSubject(ctx, &v1.GetSubjectRequest{Purpose: "trial", Gallery: "trial"})
	wantError(t, fmt.Errorf("wrapped: %w", err), ReasonFieldMissing, ErrInvalidRequest)
	if errors.Is(err, ReasonOverloaded) || errors.Is(err, ErrRefused) || status.Code(err) != codes.InvalidArgument {
		t.Errorf("%v matches another reason, kind or status", err)
	}
	_, err = client.ListGalleries(ctx, &v1.ListGalleriesRequest{Purpose: "trial"})
	wantError(t, err, ReasonPurposeDenied, ErrDenied)
	_, err = client.Enrol(ctx, nil)
	wantError(t, err, ErrInvalidRequest)
	_, err = client.Enrol(ctx, &v1.EnrolRequest{SubjectId: "Latin-1: \xe9"})
	wantError(t, err, ErrInvalidRequest)
	expired, cancel := context.WithTimeout(ctx, 0)
	defer cancel()
	_, err = client.GetSubject(expired, lookUp)
	wantError(t, err, context.DeadlineExceeded, ErrUnavailable)
}

// idleWalk opens a stream that would never end, and calls end at its first response.
func idleWalk(ctx context.Context, client *Client, end func() error) error {
	frames := make(chan *v1.WalkRequest, 1)
	frames <- &v1.WalkRequest{Purpose: "trial", Gallery: "trial", Camera: "gate", Image: &v1.Image{Data: []byte("none")}}
	return client.Walk(ctx, FromChannel(frames), func(*v1.WalkResponse) error { return end() })
}

func TestContextEndsStreamsAndCalls(t *testing.T) {
	client := connect(t, pemKeys(t, "lane.key"))
	ctx, cancel := context.WithCancel(context.Background())
	wantError(t, idleWalk(ctx, client, func() error { cancel(); return nil }), context.Canceled)
	_, err := client.GetSubject(ctx, lookUp)
	wantError(t, err, context.Canceled)
}

func TestCloseEndsStreamsAndCalls(t *testing.T) {
	client := connect(t, pemKeys(t, "lane.key"))
	wantError(t, idleWalk(context.Background(), client, client.Close), ErrClosed)
	_, err := client.GetSubject(context.Background(), lookUp)
	wantError(t, err, ErrClosed)
}

func TestGoroutinesShareAClientWhileItsKeysChange(t *testing.T) {
	key, err := os.ReadFile(file(t, "lane.key"))
	must(t, err)
	must(t, os.WriteFile(file(t, "changing.key"), key, 0o600))
	client, results := connect(t, pemKeys(t, "changing.key")), make(chan error, 40)
	for range 4 {
		go func() {
			for j := 0; j < cap(results)/4; j++ {
				_, err := client.GetSubject(context.Background(), lookUp)
				results <- err
			}
		}()
	}
	for i := 0; i < cap(results); i++ {
		must(t, <-results)
		key = append(key, '\n')
		must(t, os.WriteFile(file(t, "changing.key"), key, 0o600))
	}
	if open := len(client.pool.users); open != 1 {
		t.Errorf("%d connections are open, want 1", open)
	}
}
