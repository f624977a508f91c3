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

# build_beside_downloads OPTIONS BUILD...: runs `scripts/build BUILD...`, while `scripts/prepare/clients OPTIONS` waits for its downloads.
# shellcheck disable=SC2086
build_beside_downloads() {
    in_background scripts/prepare/clients $1 >/dev/null 2>&1
    scripts/build "${@:2}"
    # The second attempt shows why.
    await_background || scripts/prepare/clients $1
}

# Both install all packages first, because apt-get refuses to run beside another apt-get.

# prepare_quick_tests BUILD...
prepare_quick_tests() {
    scripts/prepare/system
    need_packages "${STATIC_CHECK_PACKAGES[@]}" "${QUICK_CLIENT_PACKAGES[@]}"
    build_beside_downloads --quick "$@"
}

prepare_all_tests() {
    scripts/prepare/system
    need_packages "${STATIC_CHECK_PACKAGES[@]}" "${QUICK_CLIENT_PACKAGES[@]}" "${CLIENT_PACKAGES[@]}" "${IMAGE_PACKAGES[@]}" \
        valgrind binutils libicu-dev libyaml-0-2
    build_beside_downloads '' all
}
