# Installs what the tests need, and builds. Sourced after common.sh, in the root of the checkout.
# shellcheck shell=bash

STATIC_CHECK_PACKAGES=(shellcheck node-typescript)

# in_background COMMAND...: its own process group lets an interrupt end all of it. One command runs in the background at a time.
in_background() {
    set -m
    "$@" </dev/null &
    BACKGROUND=$!
    set +m
    trap 'kill -- "-$BACKGROUND" 2>/dev/null' EXIT
}

# Returns the status of that command.
await_background() {
    local status=0
    wait "$BACKGROUND" || status=$?
    trap - EXIT
    return $status
}

# download_and_check OPTIONS CHECK: the work that needs no build. Fails if a download did.
download_and_check() {
    local status=0
    # shellcheck disable=SC2086
    scripts/prepare/clients $1 >/dev/null 2>&1 || status=$?
    "$2"
    return $status
}

# build_beside_other_work OPTIONS CHECK BUILD...: runs `scripts/build BUILD...`. Meanwhile `scripts/prepare/clients OPTIONS` waits for its downloads,
# and then the command CHECK uses the core that the build leaves idle at times.
build_beside_other_work() {
    in_background download_and_check "$1" "$2"
    scripts/build "${@:3}"
    # The second attempt shows why.
    # shellcheck disable=SC2086
    await_background || scripts/prepare/clients $1
}

# Both install all packages first, because apt-get refuses to run beside another apt-get.

# prepare_quick_tests CHECK BUILD...
prepare_quick_tests() {
    scripts/prepare/system
    need_packages "${STATIC_CHECK_PACKAGES[@]}" "${QUICK_CLIENT_PACKAGES[@]}"
    build_beside_other_work --quick "$@"
}

prepare_all_tests() {
    scripts/prepare/system
    need_packages "${STATIC_CHECK_PACKAGES[@]}" "${QUICK_CLIENT_PACKAGES[@]}" "${CLIENT_PACKAGES[@]}" "${IMAGE_PACKAGES[@]}" \
        valgrind binutils libicu-dev libyaml-0-2
    build_beside_other_work '' true all
}
