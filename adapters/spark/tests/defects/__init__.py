"""Self-contained programs that show Spark's own wrong results. They need no Evenkeel, so each can be attached to a Spark bug report."""
