#ifndef PACKET_H
#define PACKET_H

#include "creference.h"

#include <stdlib.h>
#include <string.h>

/* Reads and writes the fields of packets. Each function checks the bounds, and is inlined like its counterpart in Swift. */

#define C_INLINE static inline __attribute__((always_inline))

enum { C_OK = 0, C_ERROR = -1 };

/* A packet that is read or written. */
typedef struct {
    char *start;
    char *front; /* the next byte to read or write */
    char *end;   /* the end of the packet, or of the buffer that is written */
} c_packet;

/* Makes the compiler assume that other code reads and changes this memory. It can then neither drop the work that filled the
 * memory, nor reuse the result of an earlier round. It costs no instruction. */
C_INLINE void c_keep(const void *memory) { __asm__ volatile("" : : "r"(memory) : "memory"); }

C_INLINE int c_open(c_packet *packet, const char *bytes, int size, c_text *capability, int32_t *type) {
    uint32_t length;
    uint16_t name_length;
    if (size < 17 || memcmp(bytes, "P4CK", 4) != 0) return C_ERROR;
    memcpy(&length, bytes + 4, sizeof length);
    memcpy(&name_length, bytes + 10, sizeof name_length);
    if (length < 17 || length > (uint32_t)size || name_length == 0 || (uint32_t)name_length + 16 > length) return C_ERROR;
    *capability = (c_text){bytes + 12, name_length};
    memcpy(type, bytes + 12 + name_length, sizeof *type);
    *packet = (c_packet){(char *)bytes, (char *)bytes + 16 + name_length, (char *)bytes + length};
    return C_OK;
}

/* Returns whether an opened packet has a capability and a version. */
C_INLINE int c_is_of(const c_packet *packet, const c_text *capability, const char *name, int16_t version) {
    return (size_t)capability->length == strlen(name) && memcmp(capability->start, name, strlen(name)) == 0
        && memcmp(packet->start + 8, &version, sizeof version) == 0;
}

C_INLINE int c_pop(c_packet *packet, void *value, int size) {
    if (packet->end - packet->front < size) return C_ERROR;
    memcpy(value, packet->front, (size_t)size);
    packet->front += size;
    return C_OK;
}

C_INLINE int c_pop_int(c_packet *packet, int32_t *value) { return c_pop(packet, value, sizeof *value); }

C_INLINE int c_pop_text(c_packet *packet, c_text *text) {
    uint16_t length;
    if (c_pop(packet, &length, sizeof length) != C_OK || packet->end - packet->front < length) return C_ERROR;
    *text = (c_text){packet->front, length};
    packet->front += length;
    return C_OK;
}

/* Reads a number that is sent as a text of `size` bytes. */
C_INLINE int c_pop_value(c_packet *packet, void *value, int size) {
    uint16_t length;
    if (c_pop(packet, &length, sizeof length) != C_OK || length != size) return C_ERROR;
    return c_pop(packet, value, size);
}

/* Copies a text that is not empty into a string of its own, and frees that again. Returns its length. */
C_INLINE uint64_t c_use_as_string(const c_text *text) {
    size_t length = (size_t)text->length;
    char *string = length > 0 ? malloc(length + 1) : NULL;
    if (!string) return 0;
    memcpy(string, text->start, length);
    string[length] = 0;
    c_keep(string);
    free(string);
    return length;
}

C_INLINE int c_create(c_packet *packet, char *buffer, int capacity, const c_text *capability, int16_t version, int32_t type) {
    uint16_t name_length = (uint16_t)capability->length;
    if (capacity < 16 + name_length) return C_ERROR;
    memcpy(buffer, "P4CK", 4);
    memcpy(buffer + 8, &version, sizeof version);
    memcpy(buffer + 10, &name_length, sizeof name_length);
    memcpy(buffer + 12, capability->start, name_length);
    memcpy(buffer + 12 + name_length, &type, sizeof type);
    *packet = (c_packet){buffer, buffer + 16 + name_length, buffer + capacity};
    return C_OK;
}

C_INLINE int c_push_int(c_packet *packet, int32_t value) {
    if (packet->end - packet->front < (int)sizeof value) return C_ERROR;
    memcpy(packet->front, &value, sizeof value);
    packet->front += sizeof value;
    return C_OK;
}

/* Writes `size` bytes as a text. */
C_INLINE int c_push_value(c_packet *packet, const void *value, int size) {
    uint16_t length = (uint16_t)size;
    if (packet->end - packet->front < (int)sizeof length + length) return C_ERROR;
    memcpy(packet->front, &length, sizeof length);
    if (length > 0) memcpy(packet->front + sizeof length, value, length);
    packet->front += sizeof length + length;
    return C_OK;
}

C_INLINE int c_push_text(c_packet *packet, const c_text *text) { return c_push_value(packet, text->start, text->length); }

/* Appends a trailer and fills in the length. Returns the length, or 0 if the buffer is full. */
C_INLINE uint32_t c_close(c_packet *packet, int32_t cluster, int32_t source, int32_t destination) {
    if (c_push_int(packet, cluster) < 0 || c_push_int(packet, source) < 0 || c_push_int(packet, destination) < 0) return 0;
    uint32_t length = (uint32_t)(packet->front - packet->start);
    memcpy(packet->start + 4, &length, sizeof length);
    c_keep(packet->start);
    return length;
}

#endif
