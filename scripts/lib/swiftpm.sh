# The options of SwiftPM that depend on the toolchain and the machine. Sourced after common.sh.
# shellcheck shell=bash

# The memory for one job of the compiler, in bytes.
JOB_BYTES=$((2 << 30))

# The scripts read the files of the native build system, which is not the default from Swift 6.4 on.
has_native_build_system() { swift build --build-system native --version >/dev/null 2>&1; }

# memory_bytes PREFIX: the machine's memory, or the lowest limit of this process's control groups. PREFIX is the folder with proc and sys.
# The free memory would not do: it varies, and with another number of jobs SwiftPM compiles everything again.
memory_bytes() {
    local prefix=$1 controllers group
    {
        echo $(($(awk '$1 == "MemTotal:" { print $2 }' "$prefix/proc/meminfo") * 1024))
        while IFS=: read -r _ controllers group; do
            [[ -z $controllers || ,$controllers, == *,memory,* ]] || continue
            while true; do
                grep -shxE '[0-9]+' "$prefix/sys/fs/cgroup/$controllers$group/"memory.{max,high,limit_in_bytes} || true
                [[ $group == */* ]] || break
                group=${group%/*}
            done
        done < <(grep -s : "$prefix/proc/self/cgroup")
    } | sort -n | sed -n 1p
}

# job_options MEMORY PROCESSORS: prints nothing if the memory is enough for SwiftPM's default, which is one job for each processor.
job_options() {
    # Rounded, because a machine reports a little less memory than it has.
    local jobs=$((($1 + JOB_BYTES / 4) / JOB_BYTES))
    [ "$jobs" -ge "$2" ] || printf '%s\n' --jobs $((jobs > 1 ? jobs : 1))
}

# Prints the options, one a line.
swiftpm_options() {
    if has_native_build_system; then printf '%s\n' --build-system native; fi
    job_options "$(memory_bytes /)" "$(nproc)"
}
