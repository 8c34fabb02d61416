"""The conformance suite for clients of biomatchd."""
