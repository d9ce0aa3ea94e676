/* The glibc symbols that Debian's libstdc++, libgcc_s and OpenSSL import and musl does not have. For tests only. */
#define _GNU_SOURCE
#include <errno.h>
#include <link.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

char __libc_single_threaded = 0;

/* libgcc_s defines these only as old symbol versions, which musl ignores. */
unsigned int __cpu_model[4];
void __cpu_indicator_init(void) {}

/* The fortified functions, without their bounds checks. */
#define WITH_ARGUMENTS(call) va_list arguments; va_start(arguments, format); call; va_end(arguments)
long __fdelt_chk(long descriptor) { return descriptor / (8 * sizeof(long)); }
void *__memcpy_chk(void *to, const void *from, size_t size, size_t capacity) { return memcpy(to, from, size); }
void *__memset_chk(void *to, int value, size_t size, size_t capacity) { return memset(to, value, size); }
char *__strcat_chk(char *to, const char *from, size_t capacity) { return strcat(to, from); }
int __vfprintf_chk(FILE *file, int flag, const char *format, va_list arguments) { return vfprintf(file, format, arguments); }
int __fprintf_chk(FILE *file, int flag, const char *format, ...) { WITH_ARGUMENTS(int n = vfprintf(file, format, arguments)); return n; }
void __syslog_chk(int priority, int flag, const char *format, ...) { WITH_ARGUMENTS(vsyslog(priority, format, arguments)); }

int __sprintf_chk(char *to, int flag, size_t capacity, const char *format, ...)
{
    WITH_ARGUMENTS(int n = vsprintf(to, format, arguments));
    return n;
}

/* .NET does not reach these, so they only have to resolve. */
#define UNSUPPORTED(name) void name(void) { fputs("glibc-adapter: " #name " is not supported\n", stderr); abort(); }
UNSUPPORTED(arc4random)
UNSUPPORTED(getcontext)
UNSUPPORTED(makecontext)
UNSUPPORTED(setcontext)
UNSUPPORTED(__strftime_l)

/* Destructors of C++ thread-local variables. */
struct destructor { void (*run)(void *); void *object; struct destructor *next; };
static pthread_key_t destructors;

static void run_destructors(void *first)
{
    for (struct destructor *entry = first, *next; entry; entry = next) {
        next = entry->next;
        entry->run(entry->object);
        free(entry);
    }
}

__attribute__((constructor)) static void create_key(void) { pthread_key_create(&destructors, run_destructors); }

int __cxa_thread_atexit_impl(void (*run)(void *), void *object, void *library)
{
    struct destructor *entry = malloc(sizeof *entry);
    if (!entry) {
        return ENOMEM;
    }
    *entry = (struct destructor){run, object, pthread_getspecific(destructors)};
    return pthread_setspecific(destructors, entry);
}

/* The unwinder looks up the exception tables for an address. */
struct found_object { unsigned long long flags; void *start, *end, *link_map, *eh_frame; };
struct query { size_t address; struct found_object *result; };

static int inspect_library(struct dl_phdr_info *library, size_t size, void *data)
{
    struct query *query = data;
    int contains = 0;
    query->result->eh_frame = NULL;
    for (int i = 0; i < library->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &library->dlpi_phdr[i];
        size_t start = library->dlpi_addr + segment->p_vaddr;
        contains |= segment->p_type == PT_LOAD && query->address - start < segment->p_memsz;
        if (segment->p_type == PT_GNU_EH_FRAME) {
            query->result->eh_frame = (void *)start;
        }
    }
    return contains;
}

int _dl_find_object(void *address, struct found_object *result)
{
    return dl_iterate_phdr(inspect_library, &(struct query){(size_t)address, result}) ? 0 : -1;
}
