// A FUSE file system with one file, `image`, that serves one request at a time at a volume's speed. Reads and writes share the queue.
//
//     queued_volume BACKING_FILE LIMITS_FILE MOUNT_POINT
//
// LIMITS_FILE holds two 64-bit integers, which may change at any time: bytes and operations per second. Zeros lift the limits.
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

static const int64_t second = 1000000000;
static int backing;
static volatile const int64_t *limits;
/// When the device has served its last request, and where that request ended.
static int64_t free_at;
static off_t end;

/// Waits for the request's service time. As on a cloud volume, a request that continues the last one costs only its bytes.
static void serve(size_t bytes, off_t offset) {
    int64_t rate = limits[0], operations = limits[1];
    if (rate == 0 || operations == 0) return;
    int64_t cost = (int64_t)bytes * second / rate;
    if (offset != end && cost < second / operations) cost = second / operations;
    end = offset + (off_t)bytes;
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    // Time in which this process was not scheduled must not lower the device's speed.
    int64_t earliest = time.tv_sec * second + time.tv_nsec - second / 5000;
    free_at = (free_at > earliest ? free_at : earliest) + cost;
    time = (struct timespec){free_at / second, free_at % second};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) {}
}

static int describe(const char *path, struct stat *status, struct fuse_file_info *file) {
    if (strcmp(path, "/image") == 0) return fstat(backing, status) == 0 ? 0 : -errno;
    *status = (struct stat){.st_mode = S_IFDIR | 0700, .st_nlink = 2};
    return strcmp(path, "/") == 0 ? 0 : -ENOENT;
}

static int open_image(const char *path, struct fuse_file_info *file) {
    file->direct_io = 1;
    return 0;
}

static int read_image(const char *path, char *buffer, size_t bytes, off_t offset, struct fuse_file_info *file) {
    ssize_t count = pread(backing, buffer, bytes, offset);
    if (count < 0) return -errno;
    serve(bytes, offset);
    return (int)count;
}

static int write_image(const char *path, const char *buffer, size_t bytes, off_t offset, struct fuse_file_info *file) {
    ssize_t count = pwrite(backing, buffer, bytes, offset);
    if (count < 0) return -errno;
    serve(bytes, offset);
    return (int)count;
}

int main(int count, char **arguments) {
    if (count != 4) {
        fputs("usage: queued_volume BACKING_FILE LIMITS_FILE MOUNT_POINT\n", stderr);
        return 2;
    }
    backing = open(arguments[1], O_RDWR);
    limits = mmap(NULL, 2 * sizeof(int64_t), PROT_READ, MAP_SHARED, open(arguments[2], O_RDONLY), 0);
    if (backing < 0 || limits == MAP_FAILED) {
        perror("queued_volume");
        return 1;
    }
    prctl(PR_SET_TIMERSLACK, 1);
    const struct fuse_operations operations = {.getattr = describe, .open = open_image, .read = read_image, .write = write_image};
    char *options[] = {arguments[0], "-s", arguments[3], NULL};
    return fuse_main(3, options, &operations, NULL);
}
