# Knows whether the optimised build is that of the current sources. Sourced after common.sh.
# shellcheck shell=bash

# scripts/build writes the fingerprint of its sources here.
BUILT_SOURCES=$ROOT/.build/bin/sources

# A hash of everything that the programs are compiled from. File times would not do: switching branches and back changes them.
source_fingerprint() (
    cd "$ROOT" || exit
    {
        find Package.swift Sources packaging/swift-packages.txt -type f ! -name README.md ! -name '.*' -print0 | LC_ALL=C sort -z | xargs -0 cksum
        echo "${MARTLET_STRICT:-} ${OPTIMISED[*]}"
    } | sha256sum
)

is_optimised_build_current() { [ -f "$BUILT_SOURCES" ] && [ "$(source_fingerprint)" = "$(<"$BUILT_SOURCES")" ]; }
