/* Keeps the libraries inside libopensips-bin away from the signals of the host. The linker sends their calls here (--wrap). */
#define _GNU_SOURCE
#include <pthread.h>
#include <signal.h>
#include <stddef.h>

int __real_sigaction(int, const struct sigaction *, struct sigaction *);
int __real_pthread_create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

/* SwiftNIO would ignore SIGPIPE in the whole process. Its threads block the signal instead. */
sighandler_t __wrap_signal(int number, sighandler_t handler) {
    (void)number, (void)handler;
    return SIG_DFL;
}

/* The Swift runtime would install handlers that print a backtrace. */
int __wrap_sigaction(int number, const struct sigaction *action, struct sigaction *former) {
    (void)action;
    return __real_sigaction(number, NULL, former);
}

/* A new thread inherits the mask. Signals that a fault raises must stay open. */
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*start)(void *), void *argument) {
    static const int faults[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGSYS};
    sigset_t blocked, former;
    sigfillset(&blocked);
    for (size_t index = 0; index < sizeof faults / sizeof *faults; index++) sigdelset(&blocked, faults[index]);
    pthread_sigmask(SIG_BLOCK, &blocked, &former);
    int result = __real_pthread_create(thread, attributes, start, argument);
    pthread_sigmask(SIG_SETMASK, &former, NULL);
    return result;
}
