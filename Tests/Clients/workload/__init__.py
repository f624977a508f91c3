"""The transaction fault workload: consume-transform-produce clients on a cluster with seeded faults, and a checker of what they did and saw."""
