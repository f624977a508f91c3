"""Finds the ways in which the new cluster would end up with less than the old one, although every write succeeds."""

import math

from confluent_kafka.admin import OffsetSpec

from .cluster import Cluster, Place, name, note
from .copy import Copy
from .mapping import MAPPING, spans_in


def limit(configs: dict[str, str], key: str) -> float:
    """The retention by time or by size that is in effect."""
    return int(configs[key]) if "delete" in configs["cleanup.policy"] and int(configs[key]) >= 0 else math.inf


def corrections(old: dict[str, str], new: dict[str, str]) -> dict[str, str]:
    """The settings that the new topic needs to keep what the old one has."""
    needed = {}
    if old:
        shorter = [key for key in ("retention.ms", "retention.bytes") if limit(new, key) < limit(old, key)]
        if "delete" in old["cleanup.policy"]:
            needed = {key: old[key] for key in shorter}
        if (shorter and not needed) or ("compact" in new["cleanup.policy"] and "compact" not in old["cleanup.policy"]):
            needed["cleanup.policy"] = old["cleanup.policy"]
    if new.get("message.timestamp.type") == "LogAppendTime":
        needed["message.timestamp.type"] = "CreateTime"
    return needed


def lossy_settings(source: Cluster, target: Cluster, topic: str) -> list[str]:
    # A server other than Kafka may omit some of these.
    needed = ("cleanup.policy", "retention.ms", "retention.bytes")
    old, new = (configs if all(configs.get(key) is not None for key in needed) else {} for configs in (source.configs(topic), target.configs(topic)))
    problems = []
    if not old or not new:
        problems.append(f"the retention of topic {topic} cannot be compared: both clusters must report it, which needs DescribeConfigs")
    for key, value in corrections(old, new).items() if new else ():
        command = f"`martlet topics alter {topic} --config {key}={value}`"
        if key == "message.timestamp.type":
            effect = f"would replace the records' timestamps; run {command} there, and change it back after the copy"
        else:
            effect = f"would delete records that the old cluster keeps; run {command} there"
        problems.append(f"topic {topic} has {key}={new[key]} in the new cluster, which {effect}")
    if new and not problems and limit(new, "retention.bytes") < math.inf:
        note(f"topic {topic} has retention.bytes={new['retention.bytes']}. The copy is recompressed, so raise that if a partition is nearly that large")
    return problems


def added_partitions(source: Cluster, topics: list[str]) -> list[str]:
    return [
        f"topic {topic} now has {count} partitions in the old cluster, and the added ones were not copied; "
        f"run `martlet topics alter {topic} --partitions {count}` in the new cluster, and copy again"
        for topic, count in source.partition_counts(topics).items()
        if count > len(source.topics[topic].partitions)
    ]


def deleted_copies(copy: Copy) -> list[str]:
    """The partitions with retention.bytes in which the new cluster has deleted copies of records that the old one still has."""
    limited = {topic for topic in copy.mapping.topics if int(copy.target.config(topic, "retention.bytes", assumed="-1")) >= 0}
    if not (places := [place for place in copy.places if place[0] in limited]):
        return []
    new_starts, old_starts = (cluster.offsets(places, OffsetSpec.earliest()) for cluster in (copy.target, copy.source))
    ids = {place: (copy.spans[place].sourceTopicId, copy.spans[place].targetTopicId) for place in places}
    ends: dict[Place, int] = {}
    for span in spans_in(copy.target.read((MAPPING, 0), 0)):
        for old, new, count in span.runs if (span.sourceTopicId, span.targetTopicId) == ids.get(span.place) else ():
            if new < new_starts[span.place]:
                ends[span.place] = max(ends.get(span.place, 0), old + min(count, new_starts[span.place] - new))
    return [
        f"{name(place)}: the new cluster has deleted the copies of offsets {old_starts[place]} to {end - 1}; "
        "create the topic again with a higher retention.bytes and copy again, or give --accept-loss"
        for place, end in sorted(ends.items())
        if end > old_starts[place]
    ]
