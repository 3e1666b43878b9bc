"""Runs queries with known results on real executors, and injects faults at chosen tasks."""
