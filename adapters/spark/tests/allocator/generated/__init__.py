"""Generated queries under generated faults. Many of them share one driver."""
