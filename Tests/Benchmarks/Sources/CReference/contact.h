#ifndef CONTACT_H
#define CONTACT_H

#include "packet.h"

/* A contact insert in the layout U-K. */
typedef struct {
    c_text domain, aor, contact, callid, user_agent, path, attr, received, instance, sock, cflags, kv;
    uint64_t id, expires, last_modified;
    int32_t q, cseq, flags, methods, match_mode;
} c_contact;

/* Calls a macro with the name of each text of a contact. */
#define C_EACH_TEXT(DO) \
    DO(domain) DO(aor) DO(contact) DO(callid) DO(user_agent) DO(path) DO(attr) DO(received) DO(instance) DO(sock) DO(cflags) DO(kv)

/* The texts of the result point into `bytes`. */
C_INLINE int c_decode_contact(const char *bytes, int size, c_contact *contact) {
    c_packet packet;
    c_text capability;
    int32_t type, cluster, source, destination;
    if (c_open(&packet, bytes, size, &capability, &type) < 0) return C_ERROR;
    if (type != 3 || !c_is_of(&packet, &capability, "usrloc-contact-repl", 5)) return C_ERROR;
    if (c_pop_text(&packet, &contact->domain) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->aor) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->contact) < 0) return C_ERROR;
    if (c_pop_value(&packet, &contact->id, sizeof contact->id) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->callid) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->user_agent) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->path) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->attr) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->received) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->instance) < 0) return C_ERROR;
    if (c_pop_value(&packet, &contact->expires, sizeof contact->expires) < 0) return C_ERROR;
    if (c_pop_value(&packet, &contact->q, sizeof contact->q) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->sock) < 0) return C_ERROR;
    if (c_pop_int(&packet, &contact->cseq) < 0) return C_ERROR;
    if (c_pop_int(&packet, &contact->flags) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->cflags) < 0) return C_ERROR;
    if (c_pop_int(&packet, &contact->methods) < 0) return C_ERROR;
    if (c_pop_value(&packet, &contact->last_modified, sizeof contact->last_modified) < 0) return C_ERROR;
    if (c_pop_text(&packet, &contact->kv) < 0) return C_ERROR;
    if (c_pop_int(&packet, &contact->match_mode) < 0) return C_ERROR;
    if (c_pop_int(&packet, &cluster) < 0 || c_pop_int(&packet, &source) < 0) return C_ERROR;
    if (c_pop_int(&packet, &destination) < 0) return C_ERROR;
    return packet.front == packet.end ? C_OK : C_ERROR;
}

#endif
