# Sourced by the scripts: where things are, and how they speak.
# shellcheck shell=bash

set -euo pipefail

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
export ROOT

# A line of progress, with the script's name before it.
say() { printf '%s: %s\n' "$(basename "$0")" "$*"; }

# A failure in one sentence, and the end.
die() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

# Runs a command silently; shows what it said only if it fails.
quietly() {
    local log status=0
    log=$(mktemp)
    "$@" >"$log" 2>&1 || status=$?
    if [ "$status" -ne 0 ]; then
        tail -40 "$log" >&2
        rm -f "$log"
        die "failed ($status): $*"
    fi
    rm -f "$log"
}

# The release of Swift with which the build and the tests are run, here and in docker/Dockerfile.
# shellcheck disable=SC2034
TESTED_SWIFT=6.3

# The toolchain's lib/swift.
swift_resources() { swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p'; }

# Installs those of the named system packages that are missing. Needs root only if any is.
need_packages() {
    local missing=() name
    for name in "$@"; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$name" 2>/dev/null || true)" = installed ] || missing+=("$name")
    done
    [ "${#missing[@]}" -eq 0 ] && return 0
    command -v apt-get >/dev/null || die "apt-get is needed to install: ${missing[*]}"
    [ "$(id -u)" -eq 0 ] || die "run as root, or install yourself: apt-get install ${missing[*]}"
    say "installing ${missing[*]}"
    if ! apt-get install -y -q --no-install-recommends "${missing[@]}" >/dev/null 2>&1; then
        quietly apt-get update -q
        DEBIAN_FRONTEND=noninteractive quietly apt-get install -y -q --no-install-recommends "${missing[@]}"
    fi
}

# The system packages whose code is linked into the static program.
# shellcheck disable=SC2034
STATIC_LIBRARIES=(libc6-dev libstdc++6 libexpat1-dev liblz4-dev libpcre2-dev libsnappy-dev libssl-dev libzstd-dev zlib1g-dev)

# The system packages whose files packaging/image-root copies into the container image, apart from those that every system has.
# shellcheck disable=SC2034
IMAGE_PACKAGES=(busybox-static ca-certificates netcat-openbsd)

# The system packages of the client tests in scripts/test, and those that the other client tests add.
# shellcheck disable=SC2034
QUICK_CLIENT_PACKAGES=(python3 python3-venv openssl iproute2 openjdk-17-jdk-headless)
# shellcheck disable=SC2034
CLIENT_PACKAGES=(kcat btrfs-progs gcc libc6-dev pkg-config libzstd-dev golang-go golang-github-shopify-sarama-dev
    golang-github-segmentio-kafka-go-dev golang-github-xdg-go-scram-dev libjetty9-java postgresql chromium jq nftables
    e2fsprogs xfsprogs sshfs openssh-sftp-server strace zsh)

# with_fast_allocator COMMAND...: the compiler needs an eighth less time with mimalloc and large pages than with glibc's allocator.
with_fast_allocator() {
    local library
    library=$(clang -print-file-name=libmimalloc.so)
    if [ -f "$library" ]; then LD_PRELOAD=$library MIMALLOC_LARGE_OS_PAGES=1 "$@"; else "$@"; fi
}

# SwiftPM's options for the optimised build. Debug information slows the compiler, and the static program does not keep it.
OPTIMISED=(-c release)
[ "${MARTLET_DEBUG_INFO:-}" = 1 ] || OPTIMISED+=(-debug-info-format none)

# SwiftPM's options for a release build without optimisation, as settingsUnoptimised in Package.swift. Asserts stay off, as in the optimised program.
# shellcheck disable=SC2034
UNOPTIMISED=(-debug-info-format none -Xswiftc -Onone -Xswiftc -no-emit-module-separately-wmo -Xswiftc -assert-config -Xswiftc Release)
# The compiler saves a twentieth of its time if it does not verify its own intermediate code. The optimised build keeps that check.
UNOPTIMISED+=(-Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify -Xswiftc -Xfrontend -Xswiftc -sil-verify-none)
