#include "packet.h"
#include "text.h"

#include <stdlib.h>

/* Packets of profile counters or of pipes, as OpenSIPS 4.0 sends them. Both are lists of named counts. */

enum { MOST_RECORDS = 4096, TRAILER = 12, SLOTS = 1024 };

typedef struct {
    c_text name, value;
    int32_t has_value, flags, algorithm, limit, count;
} c_counter;

C_INLINE int pop_counter(c_packet *packet, int is_pipe, c_counter *record) {
    if (c_pop_text(packet, &record->name) != C_OK) return -1;
    if (is_pipe) {
        record->value = (c_text){NULL, 0};
        if (c_pop_int(packet, &record->flags) != C_OK || c_pop_int(packet, &record->algorithm) != C_OK) return -1;
        if (c_pop_int(packet, &record->limit) != C_OK) return -1;
    } else {
        if (c_pop_int(packet, &record->has_value) != C_OK) return -1;
        if (!record->has_value) record->value = (c_text){NULL, 0};
        else if (c_pop_text(packet, &record->value) != C_OK) return -1;
    }
    return c_pop_int(packet, &record->count) == C_OK ? 0 : -1;
}

C_INLINE int push_counter(c_packet *packet, int is_pipe, const c_counter *record) {
    if (c_push_text(packet, &record->name) < 0) return -1;
    if (is_pipe) {
        if (c_push_int(packet, record->flags) < 0 || c_push_int(packet, record->algorithm) < 0) return -1;
        if (c_push_int(packet, record->limit) < 0) return -1;
    } else {
        if (c_push_int(packet, record->has_value) < 0) return -1;
        if (record->has_value && c_push_text(packet, &record->value) < 0) return -1;
    }
    return c_push_int(packet, record->count);
}

typedef struct {
    c_text capability;
    int32_t type;
    int count;
    c_counter records[MOST_RECORDS];
} c_counters;

C_INLINE int decode_as(const char *bytes, int size, int is_pipe, c_counters *message) {
    c_packet packet;
    if (c_open(&packet, bytes, size, &message->capability, &message->type) != C_OK) return -1;
    if (packet.end - packet.front < TRAILER) return -1;
    packet.end -= TRAILER;
    int count = 0;
    for (; packet.front < packet.end; count++) {
        if (count == MOST_RECORDS || pop_counter(&packet, is_pipe, &message->records[count]) < 0) return -1;
    }
    message->count = count;
    c_keep(message);
    return 0;
}

/* Each kind of record gets its own loop, as in Swift. */
C_INLINE int decode(const char *bytes, int size, int is_pipe, c_counters *message) {
    return is_pipe ? decode_as(bytes, size, 1, message) : decode_as(bytes, size, 0, message);
}

/* Returns the length of the packet, or 0 after an error. */
C_INLINE uint32_t encode_as(const c_counters *message, int is_pipe) {
    static char buffer[65535];
    c_packet packet;
    if (c_create(&packet, buffer, sizeof buffer, &message->capability, 1, message->type) < 0) return 0;
    for (int index = 0, count = message->count; index < count; index++) {
        if (push_counter(&packet, is_pipe, &message->records[index]) < 0) return 0;
    }
    return c_close(&packet, 1, 1, 9);
}

static c_counters message;

uint64_t c_decode_counters(const char *bytes, int size, int is_pipe, size_t rounds) {
    uint64_t sum = 0;
    for (size_t round = 0; round < rounds; round++) {
        if (decode(bytes, size, is_pipe, &message) < 0) return 0;
        for (int index = 0; index < message.count; index++) {
            sum += (uint64_t)message.records[index].name.length + (uint32_t)message.records[index].count;
        }
    }
    return sum;
}

uint64_t c_string_counters(const char *bytes, int size, int is_pipe, size_t rounds) {
    uint64_t sum = 0;
    for (size_t round = 0; round < rounds; round++) {
        if (decode(bytes, size, is_pipe, &message) < 0) return 0;
        for (int index = 0; index < message.count; index++) {
            sum += c_use_as_string(&message.records[index].name) + c_use_as_string(&message.records[index].value);
        }
    }
    return sum;
}

uint64_t c_encode_counters(const char *bytes, int size, int is_pipe, size_t rounds) {
    uint64_t sum = 0;
    if (decode(bytes, size, is_pipe, &message) < 0) return 0;
    for (size_t round = 0; round < rounds; round++) sum += is_pipe ? encode_as(&message, 1) : encode_as(&message, 0);
    return sum;
}

/* A hash table of counters, each with a list of the counts of its peers. */

typedef struct peer_count {
    struct peer_count *next;
    int32_t node, count;
    uint64_t arrival;
} peer_count;

typedef struct stored_counter {
    struct stored_counter *next;
    c_text name, value;
    peer_count *peers;
} stored_counter;

static stored_counter *find(stored_counter **slots, const c_counter *record) {
    stored_counter **slot = &slots[(c_hash_text(&record->name) * 31 + c_hash_text(&record->value)) % SLOTS];
    for (stored_counter *known = *slot; known; known = known->next) {
        if (c_same_text(&known->name, &record->name) && c_same_text(&known->value, &record->value)) return known;
    }
    stored_counter *added = malloc(sizeof *added);
    *added = (stored_counter){*slot, c_copy_text(&record->name), c_copy_text(&record->value), NULL};
    return *slot = added;
}

uint64_t c_apply_counters(const char *bytes, int size, int is_pipe, size_t rounds) {
    static stored_counter *slots[2][SLOTS];
    uint64_t sum = 0;
    for (size_t round = 0; round < rounds; round++) {
        int32_t node = (int32_t)(1 + round % C_PEERS);
        if (decode(bytes, size, is_pipe, &message) < 0) return 0;
        for (int index = 0; index < message.count; index++) {
            peer_count **peer = &find(slots[is_pipe], &message.records[index])->peers;
            while (*peer && (*peer)->node != node) peer = &(*peer)->next;
            if (!*peer) *peer = calloc(1, sizeof **peer);
            **peer = (peer_count){(*peer)->next, node, message.records[index].count, round};
            sum++;
        }
    }
    return sum;
}
