"""Replays the requests that were recorded from Apache Kafka, and compares the responses. README.md describes the recordings."""
