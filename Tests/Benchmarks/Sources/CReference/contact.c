#include "contact.h"

#include <stdlib.h>

/* Returns the length of the packet, or 0 after an error. */
C_INLINE uint32_t encode(const c_contact *contact) {
    static char buffer[65535];
    static const c_text capability = {"usrloc-contact-repl", 19};
    c_packet packet;
    if (c_create(&packet, buffer, sizeof buffer, &capability, 5, 3) < 0) return 0;
    if (c_push_text(&packet, &contact->domain) < 0) return 0;
    if (c_push_text(&packet, &contact->aor) < 0) return 0;
    if (c_push_text(&packet, &contact->contact) < 0) return 0;
    if (c_push_value(&packet, &contact->id, sizeof contact->id) < 0) return 0;
    if (c_push_text(&packet, &contact->callid) < 0) return 0;
    if (c_push_text(&packet, &contact->user_agent) < 0) return 0;
    if (c_push_text(&packet, &contact->path) < 0) return 0;
    if (c_push_text(&packet, &contact->attr) < 0) return 0;
    if (c_push_text(&packet, &contact->received) < 0) return 0;
    if (c_push_text(&packet, &contact->instance) < 0) return 0;
    if (c_push_value(&packet, &contact->expires, sizeof contact->expires) < 0) return 0;
    if (c_push_value(&packet, &contact->q, sizeof contact->q) < 0) return 0;
    if (c_push_text(&packet, &contact->sock) < 0) return 0;
    if (c_push_int(&packet, contact->cseq) < 0) return 0;
    if (c_push_int(&packet, contact->flags) < 0) return 0;
    if (c_push_text(&packet, &contact->cflags) < 0) return 0;
    if (c_push_int(&packet, contact->methods) < 0) return 0;
    if (c_push_value(&packet, &contact->last_modified, sizeof contact->last_modified) < 0) return 0;
    if (c_push_text(&packet, &contact->kv) < 0) return 0;
    if (c_push_int(&packet, contact->match_mode) < 0) return 0;
    return c_close(&packet, 1, 1, 2);
}

C_INLINE uint64_t touch(const c_text *text) { return text->length > 0 ? (uint64_t)text->length + (unsigned char)text->start[0] : 0; }

uint64_t c_decode_rounds(const char *bytes, int size, size_t rounds) {
    uint64_t sum = 0;
    for (size_t round = 0; round < rounds; round++) {
        c_contact contact;
        if (c_decode_contact(bytes, size, &contact) < 0) return 0;
        c_keep(&contact);
        sum += touch(&contact.domain) + touch(&contact.aor) + touch(&contact.contact) + touch(&contact.callid);
        sum += touch(&contact.user_agent) + touch(&contact.path) + touch(&contact.attr);
        sum += touch(&contact.received) + touch(&contact.instance) + touch(&contact.sock);
        sum += contact.expires + contact.last_modified + (uint32_t)(contact.q + contact.cseq);
    }
    return sum;
}

uint64_t c_encode_rounds(const char *bytes, int size, size_t rounds) {
    c_contact contact;
    uint64_t sum = 0;
    if (c_decode_contact(bytes, size, &contact) < 0) return 0;
    for (size_t round = 0; round < rounds; round++) {
        contact.cseq++;
        c_keep(&contact);
        sum += encode(&contact);
    }
    return sum;
}

/* A value is a contact whose texts are in one allocation, as in Swift. The texts of a packet are copied in one piece. */
uint64_t c_value_rounds(const char *bytes, int size, size_t rounds) {
    uint64_t sum = 0;
    for (size_t round = 0; round < rounds; round++) {
        c_contact contact;
        if (c_decode_contact(bytes, size, &contact) < 0) return 0;
        const char *first = contact.domain.start;
        size_t length = (size_t)(contact.kv.start + contact.kv.length - first);
        char *texts = malloc(length);
        if (!texts) return 0;
        memcpy(texts, first, length);
#define MOVE(name) contact.name.start = texts + (contact.name.start - first);
        C_EACH_TEXT(MOVE)
        c_keep(&contact);
        sum += contact.expires;
        free(texts);
    }
    return sum;
}

uint64_t c_string_rounds(const char *bytes, int size, size_t rounds) {
    uint64_t sum = 0;
    for (size_t round = 0; round < rounds; round++) {
        c_contact contact;
        if (c_decode_contact(bytes, size, &contact) < 0) return 0;
        c_keep(&contact);
#define USE(name) sum += c_use_as_string(&contact.name);
        C_EACH_TEXT(USE)
    }
    return sum;
}

/* Copies a text to `place`, and lets it point there. Returns the address after the copy. */
C_INLINE char *append(char *place, c_text *text) {
    if (text->length > 0) memcpy(place, text->start, (size_t)text->length);
    text->start = place;
    return place + text->length;
}

uint64_t c_compose_rounds(const char *bytes, int size, size_t rounds) {
    c_contact strings;
    uint64_t sum = 0;
    if (c_decode_contact(bytes, size, &strings) < 0) return 0;
    for (size_t round = 0; round < rounds; round++) {
        c_keep(&strings);
        c_contact contact = strings;
        size_t length = 0;
#define MEASURE(name) length += (size_t)contact.name.length;
        C_EACH_TEXT(MEASURE)
        char *texts = malloc(length), *place = texts;
        if (!texts) return 0;
#define APPEND(name) place = append(place, &contact.name);
        C_EACH_TEXT(APPEND)
        c_keep(&contact);
        sum += encode(&contact);
        free(texts);
    }
    return sum;
}
