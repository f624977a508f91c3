import Testing

@testable import Platform

@Suite struct ContainerLimitsTests {
    private static let machine = ContainerLimits(processors: 16, memoryBytes: 64 << 30)
    private static let unified = "30 23 0:26 / /sys/fs/cgroup rw,nosuid,nodev,noexec,relatime shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"

    private func limits(_ files: [String: String]) -> ContainerLimits { ContainerLimits(of: Self.machine, read: { files[$0] }) }

    @Test func withoutLimitsThereIsTheWholeMachine() {
        #expect(limits([:]) == Self.machine)
        let files = [
            "/proc/self/cgroup": "0::/\n", "/proc/self/mountinfo": Self.unified, "/sys/fs/cgroup/cpu.max": "max 100000\n",
            "/sys/fs/cgroup/memory.max": "max\n",
        ]
        #expect(limits(files) == Self.machine)
    }

    @Test func aContainerOfVersion2SeesItsLimitsAtTheRoot() {
        let files = [
            "/proc/self/cgroup": "0::/\n", "/proc/self/mountinfo": Self.unified, "/sys/fs/cgroup/cpu.max": "150000 100000\n",
            "/sys/fs/cgroup/memory.max": "536870912\n",
        ]
        #expect(limits(files) == ContainerLimits(processors: 2, memoryBytes: 512 << 20))
    }

    @Test func aServiceIsBoundByItsOwnGroupAndThoseAroundIt() {
        let files = [
            "/proc/self/cgroup": "0::/system.slice/martlet.service\n", "/proc/self/mountinfo": Self.unified,
            "/sys/fs/cgroup/system.slice/cpu.max": "400000 100000\n",
            "/sys/fs/cgroup/system.slice/memory.max": "1073741824\n",
            "/sys/fs/cgroup/system.slice/martlet.service/cpu.max": "max 100000\n",
            "/sys/fs/cgroup/system.slice/martlet.service/memory.max": "2147483648\n",
        ]
        #expect(limits(files) == ContainerLimits(processors: 4, memoryBytes: 1 << 30))
    }

    @Test(arguments: [("max", "536870912", 512), ("1073741824", "536870912", 512), ("268435456", "max", 256)])
    func theLowerOfTheHardLimitAndTheThrottlingLimitApplies(hard: String, throttling: String, mebibytes: Int) {
        let files = [
            "/proc/self/cgroup": "0::/\n", "/proc/self/mountinfo": Self.unified, "/sys/fs/cgroup/memory.max": "\(hard)\n",
            "/sys/fs/cgroup/memory.high": "\(throttling)\n",
        ]
        #expect(limits(files).memoryBytes == mebibytes << 20)
    }

    @Test func aContainerOfVersion1SeesItsOwnGroupWhereverItsNameSaysItIs() {
        let files = [
            "/proc/self/cgroup": "11:memory:/docker/1f0c\n4:cpu,cpuacct:/docker/1f0c\n1:name=systemd:/docker/1f0c\n0::/system.slice\n",
            "/proc/self/mountinfo": """
            700 690 0:30 /docker/1f0c /sys/fs/cgroup/cpu,cpuacct ro,nosuid master:11 - cgroup cgroup rw,cpu,cpuacct
            701 690 0:33 /docker/1f0c /sys/fs/cgroup/memory ro,nosuid master:14 - cgroup cgroup rw,memory
            702 690 0:34 / /proc rw - proc proc rw
            """,
            "/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us": "300000\n", "/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us": "100000\n",
            "/sys/fs/cgroup/memory/memory.limit_in_bytes": "268435456\n",
        ]
        #expect(limits(files) == ContainerLimits(processors: 3, memoryBytes: 256 << 20))
    }

    @Test func nestedGroupsOfVersion1AreFollowedToTheInnermost() {
        let files = [
            "/proc/self/cgroup": "4:memory:/machine/worker\n1:cpu:/\n0::/\n",
            "/proc/self/mountinfo": """
            33 32 0:30 / /sys/fs/cgroup/cpu rw,relatime - cgroup cgroup rw,cpu
            36 32 0:33 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory
            42 32 0:39 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw
            """,
            "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "-1\n", "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
            "/sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
            "/sys/fs/cgroup/memory/machine/worker/memory.limit_in_bytes": "8589934592\n",
        ]
        #expect(limits(files) == ContainerLimits(processors: 16, memoryBytes: 8 << 30))
    }

    @Test func aGroupOutsideOfWhatIsMountedLeavesTheMountsOwnLimits() {
        let files = [
            "/proc/self/cgroup": "0::/../other\n", "/proc/self/mountinfo": Self.unified, "/sys/fs/cgroup/memory.max": "1048576\n",
            "/sys/fs/cgroup/other/memory.max": "4096\n",
        ]
        #expect(limits(files).memoryBytes == 1 << 20)
    }

    @Test func theMachinesMemoryIsWhatTheKernelSays() {
        #expect(limits(["/proc/meminfo": "MemTotal:       24683768 kB\nMemFree:        21749920 kB\n"]).memoryBytes == 24_683_768 * 1024)
    }

    @Test func aQuotaIsRoundedUpToWholeProcessors() {
        #expect(ContainerLimits.processors("10000 100000") == 1)
        #expect(ContainerLimits.processors("100000 100000") == 1)
        #expect(ContainerLimits.processors("100001 100000") == 2)
        #expect(ContainerLimits.processors("0 100000") == nil)
        #expect(ContainerLimits.processors("") == nil)
    }

    @Test func thisMachineHasProcessorsAndMemory() {
        let limits = ContainerLimits.current()
        #expect(limits.processors >= 1)
        #expect(limits.memoryBytes >= 16 << 20)
    }
}
