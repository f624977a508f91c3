// Declarations that Swift's Glibc module lacks, because they require _GNU_SOURCE.

/// SYNC_FILE_RANGE_WRITE_AND_WAIT
static const unsigned int martlet_write_and_wait = 7;

int sync_file_range(int file, long long offset, long long count, unsigned int flags);

/// FALLOC_FL_KEEP_SIZE
static const int martlet_keep_size = 1;

int fallocate(int file, int mode, long long offset, long long count);

int syncfs(int file);
