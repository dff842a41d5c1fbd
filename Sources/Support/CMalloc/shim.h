// The settings of the allocator of glibc, which the module Glibc lacks.
#ifdef __linux__
#include <malloc.h>
#endif
