# Reports the progress of a build. Sourced after common.sh.
# shellcheck shell=bash

# Seconds between two reports.
PROGRESS_INTERVAL=15

# compiled_files PLAN PRODUCT: prints "N of M files". PLAN is SwiftPM's build plan, which lists the object files of each product.
compiled_files() {
    local objects object compiled=0
    mapfile -t objects < <(grep -sF -A2 "/$2.product/Objects.LinkFileList\":" "$1" | grep -oP '"\K/[^"]+\.o(?=")')
    if [ "${#objects[@]}" -eq 0 ]; then
        echo preparing
        return
    fi
    for object in "${objects[@]}"; do
        if [ -e "$object" ]; then compiled=$((compiled + 1)); fi
    done
    echo "$compiled of ${#objects[@]} files"
}

# report_progress WHAT PLAN PRODUCT: copies SwiftPM's output from standard input, with regular reports in place of its routine lines. Its own
# counter takes a module for one step, so it stays at 99% for most of a build.
report_progress() {
    local line partial='' status began=$SECONDS reported=$SECONDS elapsed
    local routine='^(\[[0-9]+/[0-9]+\]|Fetching|Fetched|Computing version|Computed|Creating working copy|Working copy of) '
    while true; do
        status=0
        IFS= read -r -t "$PROGRESS_INTERVAL" line || status=$?
        partial+=$line
        # A status above 128 is a timeout, possibly in the middle of a line. Any other failure is the end of the input.
        if [ "$status" -le 128 ]; then
            if [ -n "$partial" ] && ! [[ $partial =~ $routine ]]; then printf '%s\n' "$partial"; fi
            partial=''
            [ "$status" -eq 0 ] || return 0
        fi
        if [ $((SECONDS - reported)) -ge "$PROGRESS_INTERVAL" ]; then
            reported=$SECONDS elapsed=$((SECONDS - began))
            say "$1: $(compiled_files "$2" "$3"), after $((elapsed / 60)) min $((elapsed % 60)) s"
        fi
    done
}
