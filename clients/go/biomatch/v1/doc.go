// Package v1 has the messages of biomatchd, generated from its protos.
package v1
