// epoll(7) of the C library, which the module Glibc leaves out.
#include <sys/epoll.h>
