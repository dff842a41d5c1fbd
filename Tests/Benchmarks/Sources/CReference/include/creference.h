#ifndef CREFERENCE_H
#define CREFERENCE_H

#include <stddef.h>
#include <stdint.h>

/* The work in plain C with which the benchmarks compare the Swift code. */

typedef struct {
    const char *start;
    int length;
} c_text;

/* contact.c: works on a contact insert `rounds` times. Each function returns 0 only if it failed. */

/* Decodes the packet in place, and reads the fields that a borrowed contact has. */
uint64_t c_decode_rounds(const char *bytes, int size, size_t rounds);
uint64_t c_encode_rounds(const char *bytes, int size, size_t rounds);
/* Decodes the packet into a value that owns a copy of its texts. */
uint64_t c_value_rounds(const char *bytes, int size, size_t rounds);
/* Decodes the packet, and copies each text into a string. */
uint64_t c_string_rounds(const char *bytes, int size, size_t rounds);
/* Copies strings into a value, and encodes that. */
uint64_t c_compose_rounds(const char *bytes, int size, size_t rounds);

/* counters.c: decodes, encodes or stores a packet of profile counters or pipes, `rounds` times. C_PEERS nodes take turns as its
 * sender. */

enum { C_PEERS = 3 };

uint64_t c_decode_counters(const char *bytes, int size, int is_pipe, size_t rounds);
/* Also copies each text into a string. */
uint64_t c_string_counters(const char *bytes, int size, int is_pipe, size_t rounds);
uint64_t c_encode_counters(const char *bytes, int size, int is_pipe, size_t rounds);
uint64_t c_apply_counters(const char *bytes, int size, int is_pipe, size_t rounds);

/* Gives free memory back to the system, so that resident memory is used memory. */
void c_return_free_memory(void);

/* store.c: a hash table of contacts. `slots` must be a power of two. */
typedef struct c_store c_store;
c_store *c_store_new(size_t slots);
int c_store_apply(c_store *store, const char *bytes, int size);
int c_store_has(c_store *store, const char *aor, int length);

/* compress.c: deflates or inflates each piece by itself, `rounds` times. `checked` adds a CRC-32, as in gzip. */
uint64_t c_deflate_rounds(const c_text *pieces, int count, const c_text *dictionary, int level, int checked, size_t rounds);
uint64_t c_inflate_rounds(const c_text *pieces, int count, const c_text *dictionary, int checked, size_t rounds);

/* tcp.c and udp.c: loops that send and receive copies of one packet. Numbers in the copies reveal lost packets. */

typedef struct {
    const char *bytes;
    int size;
    int sequence_offset; /* the offset of the packet number, four bytes */
    int source_offset;   /* the offset of the source number, four bytes */
} c_stamped;

typedef struct {
    uint64_t packets;
    uint64_t reordered; /* packets whose number does not follow the previous one */
    double seconds;     /* from the first bytes to the last packet */
} c_received;

enum { C_SOURCES = 64 };

/* All functions return 0, or the errno of the failed call. `port` is in host byte order, on 127.0.0.1. */
int c_listen(int type, uint16_t *port, int *socket_out);
int c_dial(uint16_t port, int *socket_out);
int c_write_all(int fd, const char *bytes, size_t count);
int c_tcp_send(const c_stamped *packet, uint16_t port, uint64_t count);
int c_tcp_receive(const c_stamped *packet, int listener, uint64_t count, c_received *result);
/* Sends `size` bytes `count` times, each after the former ones have come back. */
int c_tcp_ask(uint16_t port, int size, uint64_t count, double *seconds);
/* Sends back what one connection brings, until that ends. */
int c_tcp_echo(int listener);
/* Opens `connections` connections and sends `count` packets on each, in random order and in pieces of random length. */
int c_tcp_send_fragments(const c_stamped *packet, uint16_t port, int connections, uint64_t count, uint64_t seed);
/* Sends at most `per_second` datagrams per second, `batch` of them per system call. */
int c_udp_send(const c_stamped *packet, uint16_t port, uint64_t count, uint64_t per_second, int batch, double *seconds);
/* Receives `count` datagrams, but stops after a second without any. */
int c_udp_receive(const c_stamped *packet, int socket, uint64_t count, c_received *result);

/* compressed_stream.c: the same packets `rounds` times over TCP, deflated at level 6 in batches of 64 KiB, with a CRC-32. */
int c_deflate_send(const uint8_t *packets, size_t size, uint64_t rounds, const uint8_t *dictionary, unsigned length, uint16_t port);
int c_inflate_receive(const uint8_t *dictionary, unsigned length, int listener, uint64_t count, c_received *result);

#endif
