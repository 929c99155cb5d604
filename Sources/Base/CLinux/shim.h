// These calls of Linux are missing from Swift's Glibc module. Callers ignore their failures.
#include <stdint.h>
#include <sys/syscall.h>

long syscall(long number, ...);

// Starts writing a range of a file to the disk. SYNC_FILE_RANGE_WRITE alone does not wait, and so
// leaves errors for the next fdatasync to report. See sync_file_range(2).
static inline void linux_start_writeback(int descriptor, int64_t offset, int64_t count) {
    const unsigned write = 2;
    syscall(SYS_sync_file_range, descriptor, offset, count, write);
}

// Gives the calling thread the policy SCHED_BATCH and, from Linux 6.12 on, a time slice. It keeps
// its nice value, and any policy that an operator chose. See sched_setattr(2).
static inline void linux_schedule_as_batch(uint64_t slice_ns) {
    const uint32_t normal = 0, batch = 3;
    struct {
        uint32_t size, policy;
        uint64_t flags;
        int32_t nice;
        uint32_t priority;
        uint64_t runtime, deadline, period;
    } attributes = {0};
    if (syscall(SYS_sched_getattr, 0, &attributes, sizeof attributes, 0) != 0) return;
    if (attributes.policy != normal) return;
    attributes.policy = batch;
    attributes.runtime = slice_ns;
    syscall(SYS_sched_setattr, 0, &attributes, 0);
}

// Reads into several buffers as preadv does, but only from the page cache: with RWF_NOWAIT, it
// reads less or fails where it would wait for the disk. See preadv2(2).
static inline long linux_read_cached(int descriptor, const void *parts, int count, int64_t offset) {
    const long nowait = 8;
    return syscall(SYS_preadv2, (long)descriptor, parts, (long)count, offset, 0L, nowait);
}

// The blocks that the calling thread has had to read from a device. See getrusage(2), whose struct
// has two times of two longs each, and then fourteen counters.
static inline long linux_blocks_read_by_thread(void) {
    const long thread = 1;
    long usage[18] = {0};
    syscall(SYS_getrusage, thread, usage);
    return usage[11];
}

// Sleeps if the 32-bit word is still `seen`, until a wake with one of `bits` or a time of
// CLOCK_MONOTONIC. It may also return for no reason. See FUTEX_WAIT_BITSET in futex(2).
static inline void linux_futex_wait(void *word, uint32_t seen, uint32_t bits, uint64_t until_ns) {
    const long wait_bitset = 9, is_private = 128;
    const long until[2] = {(long)(until_ns / 1000000000), (long)(until_ns % 1000000000)};
    syscall(SYS_futex, word, wait_bitset | is_private, (long)seen, until, 0L, (long)bits);
}

// Wakes all who sleep at the word with one of `bits`.
static inline void linux_futex_wake(void *word, uint32_t bits) {
    const long wake_bitset = 10, is_private = 128;
    syscall(SYS_futex, word, wake_bitset | is_private, (long)INT32_MAX, 0L, 0L, (long)bits);
}

int mallopt(int parameter, int value);

// Bounds the number of glibc's arenas, each of which reserves 64 MB of addresses. See mallopt(3).
static inline void linux_limit_arenas(int count) {
    const int arena_max = -8;
    mallopt(arena_max, count);
}
