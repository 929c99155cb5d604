import Foundation

/// The monotonic clock of other processes, which moves only when the benchmark says so.
///
/// Valgrind slows a server down about a hundred times, and more on a busy machine. By a real
/// clock, its timers would fire for nearly every message, and its time slices would cut batches
/// short. So each process preloads a library that reads the time from a shared file.
final class HeldClock {
    /// The variables that the process needs, as `env` takes them.
    let environment: [String]
    private let file: FileHandle
    /// The clock runs as usual while this is 0.
    private var nanoseconds: UInt64 = 0

    /// Compiles the library into `directory`.
    init(in directory: String) throws {
        guard let compiler = ["cc", "clang", "gcc"].lazy.compactMap(PeerProgram.find).first else {
            throw UsageError("no C compiler is installed; apt-get install gcc")
        }
        let path = directory + "/clock"
        try Files.write(Self.source, to: path + ".c")
        _ = try ChildProcess.output(
            compiler, ["-O2", "-shared", "-fPIC", path + ".c", "-o", path + ".so", "-ldl"],
            log: path + ".log")
        try Data(count: 8).write(to: URL(fileURLWithPath: path))
        file = try FileHandle(forWritingTo: URL(fileURLWithPath: path))
        environment = ["LD_PRELOAD=\(path).so", "HELD_CLOCK=\(path)"]
    }

    /// Stops the clock, a little ahead so that the process never sees it go back.
    func hold() throws {
        nanoseconds = Meter.now()
        try advance(milliseconds: 1_000)
    }

    /// Timers that become due fire within a quarter of a real second.
    func advance(milliseconds: Int) throws {
        precondition(nanoseconds > 0, "only a held clock can be moved")
        nanoseconds += UInt64(milliseconds) * 1_000_000
        try file.seek(toOffset: 0)
        try file.write(contentsOf: withUnsafeBytes(of: nanoseconds) { Data($0) })
    }

    private static let source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <fcntl.h>
        #include <linux/futex.h>
        #include <poll.h>
        #include <pthread.h>
        #include <semaphore.h>
        #include <signal.h>
        #include <stdarg.h>
        #include <stdint.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <sys/prctl.h>
        #include <sys/syscall.h>
        #include <sys/timerfd.h>
        #include <unistd.h>

        typedef struct timespec Time;
        typedef struct itimerspec Setting;
        static const int64_t second = 1000000000;

        static int64_t count(Time time) { return time.tv_sec * second + time.tv_nsec; }
        static Time split(int64_t count) { return (Time){count / second, count % second}; }

        // Once the benchmark is gone, a graceful stop would wait for the clock forever.
        __attribute__((constructor)) static void endWithParent(void) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
        }

        // The time at which the clock is held, or 0 while it runs.
        static int64_t held(void) {
            static volatile int64_t *shared;
            if (!shared) {
                int file = open(getenv("HELD_CLOCK"), O_RDONLY | O_CLOEXEC);
                shared = mmap(0, sizeof *shared, PROT_READ, MAP_SHARED, file, 0);
            }
            return *shared;
        }

        int clock_gettime(clockid_t clock, Time *time) {
            int isMonotonic = clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE
                || clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_BOOTTIME;
            if (!isMonotonic || !held()) return syscall(SYS_clock_gettime, clock, time);
            *time = split(held());
            return 0;
        }

        // A deadline of more than 30 years is a date, and belongs to the wall clock.
        static int isHeld(Time deadline) { return held() && deadline.tv_sec < 1000000000; }

        // The real time at which a waiter looks at the held clock again.
        static Time nextLook(int64_t deadline) {
            Time now;
            syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
            return split(count(now) + (deadline > held() ? second / 4 : 0));
        }

        int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *lock, const Time *end) {
            static int (*wait)(pthread_cond_t *, pthread_mutex_t *, const Time *);
            if (!wait) wait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
            if (!isHeld(*end)) return wait(cond, lock, end);
            Time look = nextLook(count(*end));
            int code = wait(cond, lock, &look);
            return code == ETIMEDOUT && count(*end) > held() ? 0 : code;
        }

        // Magpie's threads sleep at futexes, and look at the clock whenever they wake.
        long syscall(long number, ...) {
            static long (*call)(long, ...);
            if (!call) call = dlsym(RTLD_NEXT, "syscall");
            long word[6];
            va_list words;
            va_start(words, number);
            for (int place = 0; place < 6; place++) word[place] = va_arg(words, long);
            va_end(words);
            Time look;
            if (number == SYS_futex && (word[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && word[3]
                && isHeld(*(Time *)word[3])) {
                look = nextLook(count(*(Time *)word[3]));
                word[3] = (long)&look;
            }
            return call(number, word[0], word[1], word[2], word[3], word[4], word[5]);
        }

        int timerfd_settime(int timer, int flags, const Setting *new, Setting *old) {
            Setting setting = *new;
            if (isHeld(new->it_value) && count(new->it_value)) {
                int64_t start = flags & TFD_TIMER_ABSTIME ? 0 : held();
                setting.it_value = nextLook(start + count(new->it_value));
                flags |= TFD_TIMER_ABSTIME;
            }
            return syscall(SYS_timerfd_settime, timer, flags, &setting, old);
        }

        // libdispatch would end its idle threads after five real seconds, which is costly.
        int sem_timedwait(sem_t *semaphore, const Time *end) { return sem_wait(semaphore); }

        // Valgrind edits the mask of sigsuspend, and that of libdispatch is read-only.
        int sigsuspend(const sigset_t *mask) {
            sigset_t writable = *mask;
            return ppoll(0, 0, 0, &writable);
        }
        """
}
