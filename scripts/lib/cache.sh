# A cache of build products that clones and worktrees share. Sourced after common.sh.
# shellcheck shell=bash

CACHE=${MARTLET_CACHE:-${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}/martlet}
if ! { mkdir -p "$CACHE" 2>/dev/null && [ -w "$CACHE" ]; }; then
    say "$CACHE cannot be written, so this checkout keeps a cache of its own" >&2
    CACHE=$ROOT/.build/cache
    mkdir -p "$CACHE"
fi
CACHE=$(realpath "$CACHE")

# checksums DIRECTORY: of every file in it, so that a missing, a changed and an added file all show.
checksums() (
    cd "$1" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 -r cksum && find . -type l -printf '%p -> %l\n' | LC_ALL=C sort
)

# cached_directory NAME FUNCTION: prints the path of the entry NAME. If the entry is missing, incomplete or damaged, `FUNCTION DIRECTORY` fills it first.
# Concurrent callers wait for one another. Entries that nobody has used for 30 days are deleted.
cached_directory() {
    local entry=$CACHE/$1 fill=$2 unused
    (
        flock --nonblock 9 || { say "waiting for another build that uses $entry" && flock 9; }
        touch "$entry.lock"
        if [ ! -f "$entry.checksums" ] || ! checksums "$entry" 2>/dev/null | cmp -s - "$entry.checksums"; then
            [ ! -f "$entry.checksums" ] || say "$entry is damaged, and is built again"
            rm -rf "$entry" "$entry.checksums"
            mkdir "$entry"
            ("$fill" "$entry") 9>&-
            checksums "$entry" >"$entry.checksums.new"
            mv "$entry.checksums.new" "$entry.checksums"
        fi
    ) 9>"$entry.lock" >&2
    while read -r unused; do
        rm -rf "${unused%.lock}.checksums" "${unused%.lock}" "$unused"
    done < <(find "$CACHE" -maxdepth 1 -name 'third-party-*.lock' -mtime +30)
    echo "$entry"
}
