"""Runs traces on real drivers that share the quota of a real Kueue, with the scripted executors of `trace`. Needs Spark 4.0."""
