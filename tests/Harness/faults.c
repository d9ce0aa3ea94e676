/* Gives one process slow or hung syncs and a shifted wall clock. Linux with glibc only.
 *
 *     cc -shared -fPIC -O2 -o faults.so faults.c
 *     head -c 16 /dev/zero >node.faults
 *     FAULTS_FILE=node.faults LD_PRELOAD=./faults.so actorbroker start …
 *
 * The control file holds a `struct faults` in the machine's byte order. The process maps it, so overwrite it in place to
 * change the faults at run time. faults.py compiles this library, starts nodes with it and writes the control files.
 *
 * The faults do not affect the monotonic clocks, file modification times, or writes to the page cache. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <gnu/lib-names.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct faults {
    _Atomic int64_t sync_delay_ms; /* Added to each sync. While it is negative, syncs do not return. */
    _Atomic int64_t clock_offset_ms;
};

enum { MS_PER_SECOND = 1000, NS_PER_MS = 1000000, NS_PER_SECOND = 1000000000, POLL_INTERVAL_MS = 5 };

static struct faults no_faults;
static struct faults *faults = &no_faults;

/* Exits if the control file is unusable, because a test would otherwise pass without its fault. */
__attribute__((constructor)) static void map_control_file(void)
{
    const char *path = getenv("FAULTS_FILE");
    if (path == NULL)
        return;

    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    void *mapping = descriptor < 0 ? MAP_FAILED : mmap(NULL, sizeof *faults, PROT_READ, MAP_SHARED, descriptor, 0);
    if (mapping == MAP_FAILED) {
        fprintf(stderr, "Failed to map FAULTS_FILE %s: %s\n", path, strerror(errno));
        _exit(EXIT_FAILURE);
    }
    close(descriptor);
    faults = mapping;
}

/* .NET resolves a P/Invoke with dlsym on libc's handle, which ignores LD_PRELOAD. It gets this library's handle instead:
 * a lookup then finds the functions below first, and all others in libc, which is a dependency. */
void *dlopen(const char *path, int mode)
{
    void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
    Dl_info self;
    if (path != NULL && strcmp(path, LIBC_SO) == 0 && dladdr(&no_faults, &self) != 0)
        path = self.dli_fname;
    return next(path, mode);
}

static int read_real_clock(clockid_t id, struct timespec *value)
{
    static int (*_Atomic next)(clockid_t, struct timespec *);
    if (next == NULL)
        next = dlsym(RTLD_NEXT, "clock_gettime");
    return next(id, value);
}

static int64_t monotonic_ms(void)
{
    struct timespec value;
    read_real_clock(CLOCK_MONOTONIC, &value);
    return value.tv_sec * MS_PER_SECOND + value.tv_nsec / NS_PER_MS;
}

/* Reads the delay again after each interval, so that clearing the fault also releases the syncs in progress. */
static int delayed_sync(long call, int descriptor)
{
    int64_t started = monotonic_ms(), delay;
    while ((delay = faults->sync_delay_ms) < 0 || monotonic_ms() - started < delay)
        nanosleep(&(struct timespec){ .tv_nsec = POLL_INTERVAL_MS * NS_PER_MS }, NULL);
    return (int)syscall(call, descriptor);
}

int fsync(int descriptor) { return delayed_sync(SYS_fsync, descriptor); }

int fdatasync(int descriptor) { return delayed_sync(SYS_fdatasync, descriptor); }

int syncfs(int descriptor) { return delayed_sync(SYS_syncfs, descriptor); }

int clock_gettime(clockid_t id, struct timespec *value)
{
    if (read_real_clock(id, value) != 0)
        return -1;

    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE) {
        int64_t ns = value->tv_sec * NS_PER_SECOND + value->tv_nsec + faults->clock_offset_ms * NS_PER_MS;
        *value = (struct timespec){ .tv_sec = ns / NS_PER_SECOND, .tv_nsec = ns % NS_PER_SECOND };
    }
    return 0;
}

int gettimeofday(struct timeval *value, void *unused_zone)
{
    (void)unused_zone;
    struct timespec precise;
    if (clock_gettime(CLOCK_REALTIME, &precise) != 0)
        return -1;

    TIMESPEC_TO_TIMEVAL(value, &precise);
    return 0;
}

time_t time(time_t *result)
{
    struct timespec precise;
    clock_gettime(CLOCK_REALTIME_COARSE, &precise);
    if (result != NULL)
        *result = precise.tv_sec;
    return precise.tv_sec;
}
