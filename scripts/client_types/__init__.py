"""The parts of scripts/client-types."""
