"""Extends the hosted rig to a thousand executors that run their tasks and move their blocks without the test's help. Needs Spark 4.0."""
