/* Gives one process slow or hung syncs, a shifted wall clock, or no network to its peers. Linux with glibc only.
 *
 *     cc -shared -fPIC -O2 -o faults.so faults.c
 *     head -c 32 /dev/zero >node.faults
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
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct faults {
    _Atomic int64_t sync_delay_ms; /* Added to each sync. While it is negative, syncs do not return. */
    _Atomic int64_t clock_offset_ms;
    _Atomic int64_t last_cut_port;
    _Atomic int64_t first_cut_port; /* While it is positive, connections with either end in the range lose all data. */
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

static bool is_cut_port(int (*get_name)(int, __SOCKADDR_ARG, socklen_t *), int descriptor)
{
    struct sockaddr_in6 address = { 0 }; /* The port is at the same place for IPv4. */
    socklen_t length = sizeof address;
    get_name(descriptor, (struct sockaddr *)&address, &length);
    int port = address.sin6_family == AF_UNIX ? 0 : ntohs(address.sin6_port);
    return port >= faults->first_cut_port && port <= faults->last_cut_port;
}

/* Returns whether to drop the connection's data. A connection that has lost data is marked, and closed after the fault. */
static bool is_cut(int descriptor)
{
    if (faults->last_cut_port == 0)
        return false;

    int mark = 1;
    socklen_t length = sizeof mark;
    if (faults->first_cut_port > 0)
        return (is_cut_port(getsockname, descriptor) || is_cut_port(getpeername, descriptor))
            && setsockopt(descriptor, SOL_SOCKET, SO_PRIORITY, &mark, length) == 0;

    if (getsockopt(descriptor, SOL_SOCKET, SO_PRIORITY, &mark, &length) == 0 && mark == 1)
        shutdown(descriptor, SHUT_RDWR);
    return false;
}

ssize_t sendmsg(int descriptor, const struct msghdr *message, int flags)
{
    if (!is_cut(descriptor))
        return syscall(SYS_sendmsg, descriptor, message, flags);

    ssize_t total = 0;
    for (size_t i = 0; i < message->msg_iovlen; i++)
        total += message->msg_iov[i].iov_len;
    return total;
}

ssize_t send(int descriptor, const void *data, size_t size, int flags)
{
    return sendmsg(descriptor, &(struct msghdr){ .msg_iov = &(struct iovec){ (void *)data, size }, .msg_iovlen = 1 }, flags);
}

ssize_t recvmsg(int descriptor, struct msghdr *message, int flags)
{
    ssize_t size;
    do
        size = syscall(SYS_recvmsg, descriptor, message, is_cut(descriptor) ? flags & ~MSG_PEEK : flags);
    while (size > 0 && is_cut(descriptor));
    return size;
}

ssize_t recv(int descriptor, void *data, size_t size, int flags)
{
    return recvmsg(descriptor, &(struct msghdr){ .msg_iov = &(struct iovec){ data, size }, .msg_iovlen = 1 }, flags);
}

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
