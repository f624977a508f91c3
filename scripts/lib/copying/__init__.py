"""The parts of scripts/copy-records.

The mapping is a write-ahead log, which docs/reference/formats.md describes. Transactions would be simpler, but their markers would shift every offset, and
read_uncommitted consumers, which is Java's default, would see the records of each interrupted run twice.
"""
