"""Prints seeded schemas and changes, with the results of the reference libraries, as JSON lines for RecordFormats' OracleTests.

    generate.py CLASS_PATH AVRO_COUNT PROTOBUF_COUNT JSON_COUNT

scripts/generate/schema-oracles prepares the class path and runs this.
"""

import collections
import json
import random
import subprocess
import sys

import avro_cases
import json_cases
import proto_cases


def main(class_path: str, avro_count: str, proto_count: str, json_count: str) -> None:
    notes: collections.Counter[str] = collections.Counter()
    for module, count in ((avro_cases, avro_count), (proto_cases, proto_count)):
        tests = [module.case(random.Random(seed)) for seed in range(int(count))]
        java = ["java", "-XX:TieredStopAtLevel=1", "-cp", class_path, "Providers"]
        output = subprocess.run(java, input="\n".join(map(json.dumps, tests)).encode(), stdout=subprocess.PIPE, check=True).stdout
        for seed, (test, line) in enumerate(zip(tests, output.splitlines(), strict=True)):
            results = json.loads(line)
            test.setdefault("valid", "canonical" in results)
            # A verdict is the list of incompatibilities.
            test.update({key: not value if isinstance(value, list) else value for key, value in results.items() if not key.endswith("Error")})
            notes.update(f"{test['type']}: {note}" for note in module.complete(test, random.Random(seed)))
            print(json.dumps(test))
    for seed in range(int(json_count)):
        print(json.dumps(json_cases.case(random.Random(seed))))
    for note, times in sorted(notes.items()):
        print(f"note: {times} x {note}", file=sys.stderr)


if __name__ == "__main__":
    main(*sys.argv[1:])
