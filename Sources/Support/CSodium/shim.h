// libsodium of the system: https://libsodium.org. Debian and Ubuntu have its headers in libsodium-dev.
#include <sodium.h>
