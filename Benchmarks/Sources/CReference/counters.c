#include "creference.h"
#include "text.h"

#include <stdlib.h>

/* Packets of profile counters or of pipes, as OpenSIPS 4.0 sends them. Both are lists of named counts. */

enum { MOST_RECORDS = 4096, TRAILER = 12, SLOTS = 1024 };

typedef struct {
    c_text name, value;
    int32_t has_value, flags, algorithm, limit, count;
} c_counter;

static int pop_counter(c_packet *packet, int is_pipe, c_counter *record) {
    record->value = (c_text){NULL, 0};
    if (c_pop_text(packet, &record->name) != C_OK) return -1;
    if (is_pipe) {
        if (c_pop_int(packet, &record->flags) != C_OK || c_pop_int(packet, &record->algorithm) != C_OK) return -1;
        if (c_pop_int(packet, &record->limit) != C_OK) return -1;
    } else {
        if (c_pop_int(packet, &record->has_value) != C_OK) return -1;
        if (record->has_value && c_pop_text(packet, &record->value) != C_OK) return -1;
    }
    return c_pop_int(packet, &record->count) == C_OK ? 0 : -1;
}

static int push_counter(c_packet *packet, int is_pipe, const c_counter *record) {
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

static int decode(const char *bytes, int size, int is_pipe, c_counters *message) {
    c_packet packet;
    if (c_open(&packet, bytes, size, &message->capability, &message->type) != C_OK) return -1;
    packet.length -= TRAILER;
    for (message->count = 0; packet.front < packet.start + packet.length; message->count++) {
        if (message->count == MOST_RECORDS || pop_counter(&packet, is_pipe, &message->records[message->count]) < 0) return -1;
    }
    return 0;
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

uint64_t c_encode_counters(const char *bytes, int size, int is_pipe, size_t rounds) {
    static char buffer[65535];
    uint64_t sum = 0;
    if (decode(bytes, size, is_pipe, &message) < 0) return 0;
    for (size_t round = 0; round < rounds; round++) {
        c_packet packet;
        if (c_create(&packet, buffer, sizeof buffer, &message.capability, 1, message.type) < 0) return 0;
        for (int index = 0; index < message.count; index++) {
            if (push_counter(&packet, is_pipe, &message.records[index]) < 0) return 0;
        }
        if (c_push_int(&packet, 1) < 0 || c_push_int(&packet, 1) < 0 || c_push_int(&packet, 2) < 0) return 0;
        sum += (uint64_t)c_close(&packet) + (unsigned char)buffer[round % 64];
    }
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
