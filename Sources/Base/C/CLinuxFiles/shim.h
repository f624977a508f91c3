// Declarations that Swift's Glibc module lacks, because they require _GNU_SOURCE.

/// SYNC_FILE_RANGE_WRITE_AND_WAIT
static const unsigned int martlet_write_and_wait = 7;

int sync_file_range(int file, long long offset, long long count, unsigned int flags);

/// FALLOC_FL_KEEP_SIZE
static const int martlet_keep_size = 1;

int fallocate(int file, int mode, long long offset, long long count);

int syncfs(int file);

/// MFD_CLOEXEC
static const unsigned int martlet_close_on_exec = 1;

int memfd_create(const char *name, unsigned int flags);

/// STATX_BTIME
static const unsigned int martlet_birth_time = 0x800;

/// The kernel's `struct statx`, of which only the birth time is used. It has this layout on all architectures.
struct martlet_file_status {
    unsigned int mask;
    unsigned int before[19];
    long long birth_seconds;
    unsigned int birth_nanoseconds;
    unsigned int after[41];
};

_Static_assert(sizeof(struct martlet_file_status) == 256, "the kernel writes 256 bytes");

int statx(int directory, const char *path, int flags, unsigned int mask, struct martlet_file_status *status);
