# The format of one licence in the packages' copyright file.
# shellcheck shell=bash

# notice TITLE FILE...
notice() {
    printf '\n\n======== %s ========\n\n' "$1"
    shift
    cat "$@"
}
