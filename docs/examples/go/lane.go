// Lane is a walk-through lane. Its arguments are frames, CAMERA=FILE; the camera "gate" looks at the gate.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"git.example.org/biomatchd.git/clients/go/biomatch"
	v1 "git.example.org/biomatchd.git/clients/go/biomatch/v1"
)

func main() {
	keys := biomatch.PEM("ca.pem", "lane.pem", "lane.key")
	client, err := biomatch.New(biomatch.Config{Addresses: []string{"localhost:8443"}, Keys: keys})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	var frames []*v1.WalkRequest
	for _, argument := range os.Args[1:] {
		camera, file, _ := strings.Cut(argument, "=")
		image := new(v1.Image)
		if image.Data, err = os.ReadFile(file); err != nil {
			log.Fatalf("%s is not CAMERA=FILE: %v", argument, err)
		}
		frames = append(frames, &v1.WalkRequest{Purpose: "trial", Gallery: "trial", Camera: camera, Image: image})
	}
	gate := biomatch.Gate{
		Camera: "gate",
		Open:   func(p *v1.Passage) { fmt.Printf("passage %d: open for %s\n", p.Passage, p.Known.GetSubjectId()) },
		Shut:   func(p *v1.Passage) { fmt.Println("shut for passage", p.Passage, p.Next.GetStep(), p.Next.GetText()) },
		Unused: func(f *v1.WalkFrame) { log.Printf("frame %d: %s", f.Number, f.Error.Message) },
	}
	if err := client.RunGate(context.Background(), biomatch.FromSlice(frames...), gate); err != nil {
		log.Fatal(err) // The gate stays shut for everybody without an answer.
	}
}
