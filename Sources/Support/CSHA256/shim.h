/* The SHA-256 of the BoringSSL inside swift-nio-ssl, which has no public digest. swift-crypto would compile a second BoringSSL,
 * and make each first build minutes longer. This declares the symbol, because its name in Swift differs between releases. */
#include <stddef.h>
#include <stdint.h>

uint8_t *CNIOBoringSSL_SHA256(const uint8_t *bytes, size_t count, uint8_t *digest);
